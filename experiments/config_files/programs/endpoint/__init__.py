"""The configuration of managed endpoints: the text of fixes."""
