"""Errors in YAML files: one line, with the position and a suggested correction."""

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import get_args, get_origin

import jsonschema  # type: ignore[import-untyped]
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

import sengu
from sengu.experiments.spec.contents import MAX_BYTES
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.json_schema import json_schema
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.yaml_document import parse_document, read_text
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.base import StrictModel
from sengu.models.base.spec.shapes import Shape, get_shape, spec_classes
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import distribution_from_mapping
from tests.experiments.cli.wrong_documents import WRONG_DOCUMENTS
from tests.experiments.cli.wrong_specs import WRONG_SPECS
from tests.support.example_design import HEAD, Design

CASES = WRONG_SPECS + WRONG_DOCUMENTS


def load(path: Path) -> Design:
    """Load the design in a file."""
    return parse_spec(read_text(path), str(path), Design, folder=path.parent)


def catch_load_error(path: Path) -> SpecError:
    """Return the error from loading an invalid file."""
    with pytest.raises(SpecError) as caught:
        load(path)
    return caught.value


@pytest.mark.parametrize(("text", "expected"), [c[1:] for c in CASES], ids=[c[0] for c in CASES])
def test_a_malformed_document_gives_a_clear_error(text: str, expected: str) -> None:
    """If this fails, the user would get a wrong position, a traceback or pydantic's jargon."""
    with pytest.raises(SpecError) as caught:
        parse_spec(text, "d.yaml", Design)
    message = str(caught.value)
    separator = "" if expected[0].isdigit() else " "
    assert message == f"d.yaml:{separator}{expected}"
    assert "\n" not in caught.value.message
    assert "pydantic" not in message.lower()
    assert caught.value.__cause__ is None


@pytest.mark.parametrize("law", [{"law": "weibul", "mean": "4h"}, {"law": "fixed", "value": 4}])
def test_distribution_errors_reach_the_user(law: dict[str, object]) -> None:
    """If this fails, the message from the distribution parser would not reach the user."""
    with pytest.raises(ValueError, match=r".") as reason:
        distribution_from_mapping(law)
    text = f"{HEAD}    disk:\n      size-gb: 1\n      failures: {json.dumps(law)}\n"
    with pytest.raises(SpecError) as caught:
        parse_spec(text, "d.yaml", Design)
    assert str(caught.value) == f"d.yaml:6:7: 'failures' in disk of host 'a01': {reason.value}"


def test_valid_document_is_read() -> None:
    """If this fails, a valid file would be rejected or misread."""
    text = HEAD + (
        "    disk: {size-gb: 4, failures: {law: exponential, mean: 4h}}\n"
        "sentinels:\n"
        "  foo: {quorum: 2, down-after-milliseconds: 5s, appendonly: yes, master: a01}\n"
        "checks:\n"
        "  - {port: 6379}\n"
        "load: {writes: 100/s, faults: 1/30d, p-lost: 50%}\n"
    )
    design = parse_spec(text, "d.yaml", Design)
    sentinel = design.sentinels["foo"]
    assert sentinel.down_after_milliseconds == 5 * NS_PER_S
    assert sentinel.appendonly is True
    assert design.load.faults == pytest.approx(1 / (30 * 86_400))
    assert design.load.p_lost == 0.5
    assert design.hosts[0].disk is not None
    assert design.hosts[0].disk.failures is not None
    assert design.hosts[0].disk.failures.mean_s == 4 * 3600


def walk_shapes(shape: Shape) -> Iterator[Shape]:
    """Yield a shape, and those of all fields and items below it."""
    yield shape
    for member in shape:
        inner = get_args(member) if get_origin(member) in (tuple, dict) else ()
        for model in spec_classes((member,)):
            inner += tuple(field.annotation for field in model.model_fields.values())
        for annotation in inner:
            yield from walk_shapes(get_shape(annotation))


@pytest.mark.parametrize("model", [DesignSpec, ProfileSpec])
def test_specs_have_only_types_that_errors_can_describe(model: type[StrictModel]) -> None:
    """If this fails, a union of blocks, or a fixed-length list, would get a confusing error."""
    for shape in walk_shapes((model,)):
        assert len(spec_classes(shape)) < 2
        assert all(... in get_args(member) for member in shape if get_origin(member) is tuple)


def test_aliases_within_the_limits_are_read() -> None:
    """If this fails, a file that reuses a block through an alias would be rejected."""
    text = HEAD + "sentinels:\n  foo: &s {quorum: 2}\n  bar: *s\n"
    design = parse_spec(text, "d.yaml", Design)
    assert design.sentinels["foo"] == design.sentinels["bar"]


def test_error_inside_an_alias_points_at_the_anchor() -> None:
    """If this fails, the error would point at the alias, where the value is not written."""
    text = HEAD + "sentinels:\n  foo: &s\n    quorum: x\n  bar: *s\n"
    with pytest.raises(SpecError, match=r"^d\.yaml:6:13: 'quorum' in sentinel 'foo'"):
        parse_spec(text, "d.yaml", Design)


def test_yaml_1_1_keywords_stay_text() -> None:
    """If this fails, a note such as `no`, a time or a date would silently become a bool, number or
    object.
    """
    for word in ("no", "12:30:00", "2015-06-01", "1_000", "0x"):
        assert parse_spec(f"{HEAD}note: {word}\n", "d.yaml", Design).note == word


def test_an_emoji_is_read_as_json_tools_write_it() -> None:
    """If this fails, a generated design would be rejected because of an escaped surrogate pair."""
    text = HEAD + f"note: {json.dumps('two 😀 and é')}\n"
    assert "\\ud83d\\ude00" in text
    assert parse_spec(text, "d.yaml", Design).note == "two 😀 and é"


def test_line_numbers_with_windows_line_ends_and_byte_order_mark(tmp_path: Path) -> None:
    """If this fails, a file saved by a Windows editor would be rejected, or its errors would have
    wrong line numbers.
    """
    path = tmp_path / "d.yaml"
    path.write_bytes(b"\xef\xbb\xbf" + (HEAD + "note: 3\n").replace("\n", "\r\n").encode())
    error = catch_load_error(path)
    assert (error.line, error.column) == (4, 7)
    assert error.file == str(path)


def test_missing_file_suggests_its_neighbours(tmp_path: Path) -> None:
    """If this fails, a mistyped file name would give no suggestion."""
    (tmp_path / "two-sites.yaml").write_text(HEAD)
    assert catch_load_error(tmp_path / "two-site.yaml").message == (
        "no such file; did you mean 'two-sites.yaml'?"
    )
    assert catch_load_error(tmp_path / "x.yaml").message == "no such file"
    assert "(and no directory " in catch_load_error(tmp_path / "none" / "x.yaml").message


def test_irregular_files_are_rejected(tmp_path: Path) -> None:
    """If this fails, a directory would cause a traceback; a pipe would block the command
    forever.
    """
    assert (
        catch_load_error(tmp_path).message
        == "this is a directory; pass one of the YAML files in it"
    )
    pipe = tmp_path / "pipe.yaml"
    os.mkfifo(pipe)
    assert catch_load_error(pipe).message == "not a regular file"
    assert catch_load_error(tmp_path / "a\0b").message.startswith("cannot read the file: ")


def test_oversized_file_is_refused_unread(tmp_path: Path) -> None:
    """If this fails, a terabyte file (sparse, here) would be read into memory."""
    path = tmp_path / "d.yaml"
    with path.open("wb") as file:
        file.truncate(10**12)
    assert (
        catch_load_error(path).message
        == f"the file has 1,000,000,000,000 bytes; the limit is {MAX_BYTES:,}"
    )


def test_file_in_another_encoding(tmp_path: Path) -> None:
    """If this fails, a Latin-1 or UTF-16 file would raise a UnicodeDecodeError without a
    position.
    """
    path = tmp_path / "d.yaml"
    path.write_bytes(HEAD.encode() + "note: café\n".encode("latin-1"))
    assert (
        str(catch_load_error(path))
        == f"{path}:4:10: byte 0xe9 is not UTF-8; save the file as UTF-8"
    )
    path.write_bytes(HEAD.encode("utf-16"))
    assert load(path).hosts


def test_trace_path_is_relative_to_the_spec_file(tmp_path: Path) -> None:
    """If this fails, a profile with a trace would work only from its own directory."""
    (tmp_path / "lives.csv").write_text("seconds\n10\n20\n")
    path = tmp_path / "d.yaml"
    path.write_text(f"{HEAD}    disk: {{size-gb: 1, failures: {{law: trace, file: lives.csv}}}}\n")
    disk = load(path).hosts[0].disk
    assert disk is not None
    assert disk.failures is not None
    assert disk.failures.mean_s == 15


YAML_PIECES = st.sampled_from(
    [*"{}[]:,-?&*!|>'\"%@`#~ \n\t\r\0\\", ": ", "- ", "a", "<<", "1e9", "\u2028", "\ud800", "---\n"]
)


@pytest.mark.slow
@given(st.lists(st.one_of(YAML_PIECES, st.text(max_size=3)), max_size=40).map("".join))
@example("%TAG ! x\n---\n!a b")
@example('"\\U00110000"')
def test_any_text_is_read_or_refused_in_one_line(text: str) -> None:
    """If this fails, malformed input would raise another exception, and reach the user as a
    traceback.
    """
    try:
        parse_document(text, "d.yaml")
    except SpecError as error:
        assert str(error).isprintable()
        assert len(str(error)) < 600


def test_schema_accepts_what_the_loader_accepts() -> None:
    """If this fails, an editor would flag valid files, or complete keys that do not exist."""
    schema = json_schema(Design)
    sentinel = schema["$defs"]["Sentinel"]
    assert schema["$schema"] == "https://json-schema.org/draft/2020-12/schema"
    assert sentinel["additionalProperties"] is False
    duration = sentinel["properties"]["down-after-milliseconds"]
    assert duration["type"] == "string"
    assert duration["default"] == "30s"
    assert duration["examples"] == ["30s", "5min", "4h"]
    assert schema["$defs"]["Load"]["properties"]["writes"]["default"] == "1.0/s"
    document = {
        "name": "two",
        "hosts": [{"name": "a01", "disk": {"size-gb": 4, "failures": "30s"}}],
        "sentinels": {"foo": {"quorum": 2, "failover-timeout": "3min", "appendonly": "yes"}},
        "load": {"faults": "1/30d", "p-lost": "50%"},
    }
    jsonschema.validate(document, schema)
    parse_spec(json.dumps(document), "d.yaml", Design)
    with pytest.raises(jsonschema.ValidationError, match="30"):
        jsonschema.validate({**document, "load": {"faults": 30}}, schema)


def test_a_quoted_fraction_gets_a_hint() -> None:
    """If this fails, a user would read that 2.5 is not a number."""
    with pytest.raises(sengu.SpecError, match=r"got '2\.5'; write it without quotes"):
        sengu.parse_profile('scale: "2.5"\nfaults: {crash: {fault: down, on: hosts, mtbf: 1y}}')
