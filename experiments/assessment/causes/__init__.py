"""The settings that cause a finding, shown by replaying its trials with other values."""
