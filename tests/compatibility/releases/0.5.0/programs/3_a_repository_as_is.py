"""`3_a_repository.py` without its gate, which a decisive guess now fails."""

import sengu

design = sengu.parse_design(sengu.draft("../configurations/kiosk"), "kiosk")
origin = design.spec.provenance
print(sorted(design.spec.hosts), design.spec.sentinel["kiosk"].quorum)
print(len(origin.read) > 0, list(origin.uncertain), list(origin.assumed_hosts))

for mistake in (lambda: sengu.faults(design, find="fire"), lambda: sengu.design("no-such")):
    try:
        mistake()
    except sengu.SenguError as error:
        print(isinstance(error, sengu.ArgumentError), isinstance(error, sengu.SpecError))
