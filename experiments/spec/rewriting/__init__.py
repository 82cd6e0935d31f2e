"""Change a design's own text, so that the lines which a change does not concern stay as they are.

A change is made to the expanded design. It is then expressed in the short forms of the file, and
only the values that differ are replaced in the text.

editing       the entry points: apply settings or a function, and make paths absolute
user_forms    express an expanded design in the short forms, ranges and spellings of its file
splicing      edit a YAML text so that it has a given value; it knows nothing of designs
alignment     match the items of a collection with the entries that replace them
source        the positions of a text's values and comments
layout        write new values, and move comments to the lines that replace theirs
source_comments   mark the edited values of a draft
"""
