"""`run` and `compare` take a dict of designs, `check` takes a design, and every refusal is a `SenguError`."""

import sengu

CUTS = "../../0.14.0/designs/cuts.yaml"
front = sengu.design("../designs/one-front.yaml")
named = {"near": front, "far": front.set("hosts.app1.site", "west")}

assert list(sengu.run(named, CUTS, years=2, workers=1).frame["design"]) == ["near", "far"]
assert set(sengu.compare(named, CUTS, years=2, workers=1).by_design["design"]) == set(named)

pair = {
    "hosts": {"r1": "east", "r2": "east"},
    "redis": {"cache": ["r1", "r2"]},
    "sentinel": {"cache": {"processes": ["r1", "r2"]}},
    "applications": {"shop": {"instances": ["r2"], "stores": ["cache"]}},
}
rules = [{row["rule"] for row in sengu.check(one).rows()} for one in (pair, sengu.design(pair))]
assert rules[0] and rules[0] == rules[1]

for call, built_in in (
    (lambda: front.set("title", object()), ValueError),
    (lambda: sengu.parse_design(42), TypeError),
):
    try:
        call()
    except sengu.SenguError as error:
        assert isinstance(error, built_in)
    else:
        raise AssertionError("the call was accepted")
