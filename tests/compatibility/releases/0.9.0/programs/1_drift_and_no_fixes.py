"""Servers that differ, the values that their draft takes, and findings without a search for fixes."""

import sengu

print([(row["rule"], row["level"], row["line"]) for row in sengu.check("../configurations/drift").rows()])
spec = sengu.parse_design(sengu.draft("../configurations/drift")).spec
print(spec.redis["shop"].appendonly, len(spec.provenance.uncertain))

for finding in sengu.faults("../../0.7.0/designs/lone.yaml", trials=1, workers=1, no_fixes=True).findings:
    print(finding.title, "|", finding.cause, "|", finding.remedy)
