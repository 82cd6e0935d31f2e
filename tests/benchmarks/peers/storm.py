"""Solve the benchmark of ``question.py`` exactly, as a Markov chain in the Storm model checker."""

from pathlib import Path
from tempfile import TemporaryDirectory

lazy import stormpy

from tests.benchmarks.peers.question import MTBF_H, MTTR_H, NODES

_CHAIN = f"""ctmc
module nodes
  down : [0..{NODES}] init 0;
  [] down < {NODES} -> ({NODES} - down) / {MTBF_H} : (down' = down + 1);
  [] down > 0 -> down / {MTTR_H} : (down' = down - 1);
endmodule
label "failed" = down >= 2;
"""


def exact() -> float:
    """Return the stationary unavailability."""
    with TemporaryDirectory(prefix="storm-") as directory:
        path = Path(directory) / "nodes.sm"
        path.write_text(_CHAIN)
        program = stormpy.parse_prism_program(str(path), prism_compatibility=True)
    properties = stormpy.parse_properties('LRA=? ["failed"]', program)
    model = stormpy.build_model(program, properties)
    result = stormpy.model_checking(model, properties[0])
    return float(result.get_value(model.initial_states[0]))
