"""Source and rendered output give the same design, or the reading of the source is inconclusive."""

import io
import json
import os
import sys
from pathlib import Path

import pytest
lazy from ruamel.yaml import YAML

import sengu
from sengu.experiments.cli import main
from tests.support.deployments import without_lookup_guess, write
from tests.support.rendered_pairs import PAIRS, RENDERED, ROOT_MARKER, manifests


def pipe(monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))


def read(*arguments: str) -> tuple[dict[str, object], tuple[str, ...]]:
    spec = sengu.parse_design(sengu.draft(*arguments)).spec
    uncertain = without_lookup_guess(spec.provenance.uncertain)
    return spec.model_dump(exclude={"title", "provenance"}), uncertain


@pytest.mark.parametrize("name", PAIRS)
def test_source_agrees_with_rendered_output(name, tmp_path, monkeypatch) -> None:
    """A reading of the source matches what is deployed, or else comes with a warning."""
    pair = PAIRS[name]
    monkeypatch.chdir(write(tmp_path, pair.files))
    design, uncertain = read(*pair.arguments)
    pipe(monkeypatch, (RENDERED / f"{name}.txt").read_text().replace(ROOT_MARKER, str(tmp_path)))
    exact, _ = read("-", *["site.yml", "templates"] * name.startswith("ansible"))
    if pair.gap:
        assert any(pair.gap in guess for guess in uncertain), uncertain
        assert "| sengu check -" in uncertain[0]
    elif name == "compose-mounted-file":  # only one replica mounts it
        drift = "that appendonly is no everywhere, but it is yes on redis-3 (r.conf:1)"
        assert (design, uncertain) == (exact, (drift,))
    else:
        assert (design, uncertain) == (exact, ())


def test_a_guess_cites_no_line(tmp_path, monkeypatch) -> None:
    """A value from a branch that sengu guessed does not look like a fact from the file."""
    monkeypatch.chdir(write(tmp_path, PAIRS["helm-unknown-function"].files))
    (line,) = (line for line in sengu.draft(".").split("\n") if "down-after" in line)
    assert line.endswith("# assumed, see provenance")


def test_check_reads_a_pipe(monkeypatch, capsys) -> None:
    """``helm template . | sengu check -`` and ``sengu check <(...)`` are accepted."""
    text = (RENDERED / "helm-unknown-function.txt").read_text()
    pipe(monkeypatch, text)
    reader, writer = os.pipe()
    os.write(writer, text.encode())
    os.close(writer)
    for argument in ("-", f"/dev/fd/{reader}"):
        main(["check", argument, "--json"])
        reading = json.loads(capsys.readouterr().out)["read_as"]
        assert reading["conclusive"]
        assert reading["programs"][0]["hosts"] == ["redis-0", "redis-1", "redis-2"]
    os.close(reader)


def test_live_objects_as_json(tmp_path: Path) -> None:
    """In the JSON of ``kubectl get``, a ConfigMap is found and each pod is counted once."""
    items = [YAML(typ="safe").load(text) for text in manifests("7000").values()]
    for workload in items[:2]:
        name = workload["metadata"]["name"]
        owner = {"ownerReferences": [{"kind": "StatefulSet", "name": name}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "spec": workload["spec"]["template"]["spec"]}
        items += [pod | {"metadata": owner | {"name": f"{name}-{n}"}} for n in range(3)]
    write(tmp_path, {"live.json": json.dumps({"apiVersion": "v1", "kind": "List", "items": items})})
    write(tmp_path / "source", manifests("7000"))
    assert read(str(tmp_path / "live.json")) == read(str(tmp_path / "source"))
    assert "assumed to configure" not in sengu.draft(tmp_path / "source")


def test_rendered_compose_overrides_its_source(tmp_path, monkeypatch) -> None:
    """The exact output takes precedence over the source, which sengu reads incompletely."""
    rendered = (RENDERED / "compose-include.txt").read_text()
    monkeypatch.chdir(write(tmp_path, PAIRS["compose-include"].files | {"out.yaml": rendered}))
    assert read(".") == read("out.yaml")


def test_redis_cli_output_is_not_read_as_redis_conf(tmp_path: Path) -> None:
    """The output of ``CONFIG GET`` is not read as a redis.conf with every switch on."""
    write(tmp_path, {"reply.txt": "port\n6379\nappendonly\nno\nappendfsync\neverysec\n"})
    with pytest.raises(sengu.SpecError, match="output of redis-cli"):
        sengu.check(tmp_path / "reply.txt")
