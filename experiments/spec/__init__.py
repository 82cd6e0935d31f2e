"""Design and profile files: parsing, validation and serialisation.

SpecError      the one error: file, line, column, one sentence
parse_spec     a spec from a text, with `--set` overrides
completed      a short design made whole, and what of it is assumed
json_schema    a model's schema for editors
"""
