"""The in-memory cache that is keyed by a model's address."""

import weakref

from sengu.models.base.spec import cache


class Model:
    def __init__(self, name):
        self.name = name


def test_a_living_model_is_computed_once():
    """Every world would repeat the work for its design."""
    calls = []
    read_name = cache.cache_per_design(calls.append)
    model = Model("a")

    read_name(model)
    read_name(model)

    assert calls == [model]


def test_a_model_at_a_dead_models_address_gets_its_own_result(monkeypatch):
    """After Ctrl-C in the clean-up, one design's results would be stored under another's key."""
    monkeypatch.setattr(cache, "ref", lambda model, _interrupted: weakref.ref(model))
    monkeypatch.setattr(cache, "id", lambda _model: 1, raising=False)
    read_name = cache.cache_per_design(lambda model: model.name)

    assert read_name(Model("dead")) == "dead"
    assert read_name(Model("new")) == "new"
