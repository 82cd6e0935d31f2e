"""Among tied designs, `compare` names the one that survives more."""

import pytest

from sengu.experiments.commands.compare.survival import Resilience, describe_survivor

TARGETS = ("db", "east", "west")


def design(*fatal, hosts=5, sites=3):
    survived = [target for target in TARGETS if target not in fatal]
    return Resilience(hosts=hosts, sites=sites, fatal=fatal, survived=survived)


@pytest.mark.parametrize(
    ("designs", "sentence"),
    [
        (
            [design("east"), design()],
            "But b survives more, on no more hardware: also the loss of east.",
        ),
        (
            [design("db"), design("db"), design("db", "west")],
            "But a and b survive more, on no more hardware: also the loss of west.",
        ),
        ([design(), design("east"), design("west")], "But a survives more, on no more hardware."),
        ([design("east"), design("east")], ""),
        ([design("east"), design(hosts=6)], ""),
        ([design("east"), design(sites=4)], ""),
        ([design("db"), design("east", "west")], ""),
        ([design("north"), design()], ""),
    ],
)
def test_only_a_design_that_survives_all_that_the_others_do_is_named(designs, sentence):
    """A tie would hide a free gain, or a design would be praised for hosts that it adds."""
    assert describe_survivor(dict(zip("abc", designs, strict=False))) == sentence
