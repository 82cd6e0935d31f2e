"""Design and profile files: parsing, validation and serialisation.

SpecError          the only error type: file, line, column and one sentence
parse_spec         parse a spec from text, with `--set` overrides
complete_document  expand short forms and fill in assumed defaults
migrate_document   convert a design that an earlier release wrote
rewriting          change the text of a design, and keep its other lines
json_schema        the JSON schema of a spec, for editors
"""
