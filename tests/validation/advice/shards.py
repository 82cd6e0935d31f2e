"""Start a Redis Cluster from the output of CLUSTER NODES, then stop one of its hosts.

``nodes.conf`` has the same format, so each node starts from that output.
"""

from contextlib import ExitStack
from pathlib import Path
from typing import Final, NamedTuple

from tests.validation.advice.running import run, run_server, wait_until

_OPTIONS: Final = """port {0.port}
bind {0.host}
bind-source-addr {0.host}
cluster-announce-ip {0.host}
protected-mode no
cluster-enabled yes
cluster-node-timeout 1000
"""

_EPOCHS: Final = "vars currentEpoch 6 lastVoteEpoch 0\n"


class _Node(NamedTuple):
    """A node, parsed from its line in the output of CLUSTER NODES."""

    line: str

    @property
    def host(self) -> str:
        return self.line.split()[1].partition(":")[0]

    @property
    def port(self) -> str:
        return self.line.split()[1].partition("@")[0].rpartition(":")[2]

    @property
    def has_slots(self) -> bool:
        return len(self.line.split()) > 8

    def write_files(self, directory: Path, output: str) -> None:
        """Write ``redis.conf``, and a ``nodes.conf`` in which this node is ``myself``."""
        directory.mkdir()
        (directory / "redis.conf").write_text(_OPTIONS.format(self))
        words = self.line.split(" ")
        own_line = " ".join((*words[:2], f"myself,{words[2]}", *words[3:]))
        (directory / "nodes.conf").write_text(output.replace(self.line, own_line) + _EPOCHS)

    def ask(self, *command: str) -> str:
        return run("redis-cli", "-h", self.host, "-p", self.port, *command)


def check_survives_host_loss(file: Path) -> None:
    """Stop all nodes on the first node's host, and check that the others serve all slots."""
    output = file.read_text().replace("myself,", "")
    nodes = [_Node(line) for line in output.splitlines()]
    lost = nodes[0].host
    observer = next(node for node in nodes if node.host != lost)
    with ExitStack() as others, ExitStack() as lost_nodes:
        for number, node in enumerate(nodes):
            workdir = file.parent / str(number)
            node.write_files(workdir, output)
            server = run_server(
                "redis-server", "redis.conf", directory=workdir, ready="Ready to accept"
            )
            (lost_nodes if node.host == lost else others).enter_context(server)
        replicas = [node for node in nodes if not node.has_slots]
        wait_until(
            lambda: all("status:up" in replica.ask("info", "replication") for replica in replicas),
            "replicas in sync",
        )
        wait_until(lambda: "state:ok" in observer.ask("cluster", "info"), "cluster state ok")
        lost_nodes.close()
        wait_until(lambda: _serves_without(lost, observer), f"all shards without {lost}")


def _serves_without(lost: str, observer: _Node) -> bool:
    nodes = [_Node(line) for line in observer.ask("cluster", "nodes").splitlines()]
    masters = [node.host for node in nodes if node.has_slots]
    return lost not in masters and "state:ok" in observer.ask("cluster", "info")
