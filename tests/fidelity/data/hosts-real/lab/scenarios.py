"""The scenarios of the lab."""

SCENARIOS = """healthy healthy-multi-off healthy-nearer refuse refuse-multi-off hang off drop return
rewrite rewrite-hang drop-two drop-return off-hang refuse-reordered""".split()


def length_s(scenario):
    return 70 if scenario.startswith("off") else 40
