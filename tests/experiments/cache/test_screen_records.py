"""The cache can read back every record of the first screen."""

import ast
import inspect
import re
import sys
from annotationlib import Format, get_annotations
from functools import cache, partial
from importlib import import_module

import pytest

import sengu
from sengu.experiments.cache.codec import Decoder, list_fields
from sengu.experiments.commands.assess import request
from sengu.experiments.commands.assess.cached_results import SCREEN_RECORDS, StoredResults
from sengu.sim import distributions
from tests.support.few_trials import one_trial_each

STRIPPED = {"AnnualEffect", "DesignSpec", "YearlyTotal"}


@cache
def list_imports(module_name):
    """Return the module of each imported name, also if only a type checker imports it."""
    tree = ast.parse(inspect.getsource(sys.modules[module_name]))
    imports = [node for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)]
    aliases = [(alias, node.module) for node in imports for alias in node.names]
    return {alias.name: module for alias, module in aliases if not alias.asname}


def list_field_types(record):
    """Yield the classes that the annotations of a record name."""
    words = re.findall(r"\w+", repr(get_annotations(record, format=Format.STRING)))
    for name in set(words) - STRIPPED:
        module = import_module(list_imports(record.__module__).get(name, record.__module__))
        if isinstance(found := getattr(module, name, None), type):
            yield found


def test_the_decoder_knows_the_type_of_each_field():
    """A repeated command would silently simulate again, for some designs."""
    known = Decoder(StoredResults, *SCREEN_RECORDS)._records
    followed = [record for record in known if record.__name__ not in STRIPPED]
    needed = {*list_field_types(record) for record in followed}
    needed |= {each for each in vars(distributions).values() if isinstance(each, type)}

    missing = [kind for kind in needed - known if list_fields(kind) is not None]
    assert not [f"{kind.__module__} {kind.__name__}" for kind in missing]


def test_a_repeat_shows_the_same_without_a_trial(monkeypatch):
    """The records of a rare kind of fault would be decoded wrongly, or not at all."""
    design = (
        "hosts: [a, b, c]\nredis: {kv: [a, b]}\nsentinel: {kv: [a, b, c]}\napplications: {web: [a]}"
    )
    wear = {"distribution": "weibull", "shape": 2, "mean": "1y"}
    profile = {
        "faults": {"crash": {"fault": "down", "on": ["b"], "every": wear, "lasts": "5min"}},
        "planned": {"patching": {"every": "30d"}},
    }
    assess = partial(sengu.assess, sengu.parse_design(design), profile, workers=1, no_fixes=True)
    with one_trial_each():
        first = assess()
        monkeypatch.setattr(request, "analyse_design", lambda *_, **__: pytest.fail("a trial"))
        second = assess()

    assert str(second) == str(first)
    assert first.findings[0].annual.group.source.planned
    sources = [[each.sources for each in answer.findings] for answer in (first, second)]
    assert sources[0] == sources[1]
