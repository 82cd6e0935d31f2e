"""The HTTP API of an agent: catalogue writes and listings.

Source: ``command/agent/http.go`` and ``catalog_endpoint.go``; ``forward`` in ``consul/rpc.go``.
Each write is one commit. The status is 200 on success, and 500 if there is no leader or no server.
The 500 is immediate before Consul 0.7, and takes up to 7 s in later versions. A call waits while
the agent's server is silent, and fails when that connection closes (``rpc_connection.py``). It also
waits for a paused agent, and for a leader without a quorum. If no agent is listening, the status is
None. If the host goes down, so does the caller, and ``done`` is never called.

A listing needs a leader. Without one, a consistent query fails, and a stale query blocks on its
server until that server catches up. Left out: the 2 s of staleness that consul-template tolerates,
the 7 s for which Consul 0.7 and later hold a failing read, and the run time of ``curl``.
"""

from collections.abc import Callable
from typing import Final, Literal, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.consul.agent import Agent
from sengu.models.consul.anti_entropy import RPC_HOLD_NS
from sengu.models.consul.catalogue import Catalogue
from sengu.models.consul.raft import Server
from sengu.models.consul.spec import STALE_READS_NEED_CONTACT
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.watch import Watch

Status = Literal[200, 500] | None
Done = Callable[[Status], object]
CallState = Literal["off", "gone", "hung", "no-server", "silent", "no-leader", "no-quorum", "good"]


class Request(NamedTuple):
    """A call in flight. ``hang`` identifies the connection hang that blocks it, or is 0."""

    number: int
    apply: Callable[[], object]
    done: Done
    hang: int
    since_ns: int


class HttpApi(Entity):
    """The HTTP API of an agent. ``waiting`` has the calls that can neither succeed nor fail yet."""

    agent: Final[Agent]
    catalogue: Final[Catalogue]
    commit_ns: Final[int]
    rank: Final[int]
    waiting: tuple[Request, ...] = state(())
    calls: int = hidden(0)

    def __init__(self, agent: Agent, catalogue: Catalogue, commit_ns: int) -> None:
        kernel = agent.kernel
        super().__init__(kernel, f"{agent.path}/http")
        self.agent = agent
        self.catalogue = catalogue
        self.commit_ns = commit_ns
        self.rank = kernel.claim_rank(self.path)

        Watch(
            kernel,
            f"{self.path}/outlook",
            self._blocking_state,
            self._retry_pending_requests,
            initial=None,
        )

    @property
    def process(self) -> Process:
        """The agent's process."""
        return self.agent.process

    # Endpoints -------------------------------------------------------------------------------

    def register_node(self, name: str, address: str, done: Done) -> None:
        """Add a node, or change its address (``PUT /v1/catalog/register``)."""
        self._call(lambda: self.catalogue.register_node(name, address), done)

    def deregister_node(self, name: str, done: Done) -> None:
        """Remove a node, even one that does not exist (``PUT /v1/catalog/deregister``)."""
        self._call(lambda: self.catalogue.deregister_node(name), done)

    def put_kv(self, key: str, value: str, done: Done) -> None:
        """Set a key (``PUT /v1/kv/<key>``)."""
        self._call(lambda: self.catalogue.put_key(key, value), done)

    def delete_kv(self, key: str, done: Done) -> None:
        """Delete a key, even one that does not exist (``DELETE /v1/kv/<key>``)."""
        self._call(lambda: self.catalogue.delete_key(key), done)

    def write(self, apply: Callable[[], object], done: Done) -> None:
        """Make any other write; ``apply`` is called when it commits."""
        self._call(apply, done)

    @property
    def can_commit(self) -> bool:
        """Whether a call would be committed now."""
        return self._call_state() == "good"

    @property
    def is_leaving(self) -> bool:
        """Whether the agent has begun to leave the cluster."""
        return self.agent.leaving

    # Request handling ------------------------------------------------------------------------

    def _call(self, apply: Callable[[], object], done: Done) -> None:
        self.calls += 1
        request = Request(
            number=self.calls, apply=apply, done=done, hang=0, since_ns=self.kernel.now
        )

        wait_ns = self.commit_ns if self._call_state() == "good" else 0
        # Never respond synchronously.
        self._call_after(wait_ns, lambda: self._attempt(request))

    def _call_after(self, wait_ns: int, call: Callable[[], object]) -> None:
        self.kernel.call_at(self.kernel.now + wait_ns, self.rank, call)

    def _call_state(self) -> CallState:
        """Return the reason why a call cannot commit, or "good"."""
        agent = self.agent
        process = agent.process
        if not process.running:
            if process.host.down:
                return "off"
            is_paused = process.alive or process.host.paused
            return "hung" if is_paused else "gone"

        server = agent.server
        if server is None:
            return "no-server"
        if not agent.reaches(server):
            return "no-server" if agent.is_refused_by(server) else "silent"

        leader = server.reachable_leader
        if leader is None:
            return "no-leader"
        return "good" if leader.has_quorum else "no-quorum"

    def _attempt(self, request: Request) -> None:
        """Respond to a call if possible; otherwise let it wait."""
        state = self._call_state()
        if state == "off":
            return

        connection = self.agent.connection
        if state == "gone":
            request.done(None)
        elif state in ("hung", "no-quorum"):
            self._wait(request)
        elif request.hang and connection.last_failed_hang >= request.hang:
            # The connection on which it was waiting has closed.
            request.done(500)
        elif request.hang and connection.silent_server is not None:
            self._wait(request)
        elif state == "silent":
            self._wait(request._replace(hang=connection.new_call_hang_id))
        elif state == "good":
            leader = self.agent.reachable_leader
            written = leader is not None and leader.commit(request.apply)
            request.done(200 if written else 500)
        elif state == "no-leader" and self._is_held(request):
            self._wait(request)
        else:
            self.agent.on_failed_call()
            request.done(500)

    def _is_held(self, request: Request) -> bool:
        held_ns = self.kernel.now - request.since_ns
        return self.agent.era == "new" and held_ns < RPC_HOLD_NS

    def _wait(self, request: Request) -> None:
        self.waiting = (*self.waiting, request)

        left_ns = request.since_ns + RPC_HOLD_NS - self.kernel.now
        if self.agent.era == "new" and left_ns > 0:
            self._call_after(left_ns, lambda: self._end_hold(request.number))

    def _end_hold(self, number: int) -> None:
        for request in self.waiting:
            if request.number == number:
                self._release((request,))

    def _blocking_state(self) -> tuple[CallState, Server | None, int] | None:
        """Return the state that the waiting calls depend on; None if no call is waiting."""
        if not self.waiting:
            return None
        connection = self.agent.connection
        return self._call_state(), connection.silent_server, connection.last_failed_hang

    def _retry_pending_requests(self, blocking_state: object) -> None:
        if blocking_state is not None:
            self._release(self.waiting)

    def _release(self, requests: tuple[Request, ...]) -> None:
        self.waiting = tuple(request for request in self.waiting if request not in requests)
        for request in requests:
            self._attempt(request)


QueryState = Literal["answered", "error", "silent", "stale"]


class AgentListing(Entity):
    """The node and service listings of one agent.

    Its methods only read observable state, so guards may call them. A blocking query that is in
    flight when the server falls silent hangs (``rpc_connection.py``), even if a new query would
    succeed.
    """

    agent: Final[Agent]
    catalogue: Final[Catalogue]
    allow_stale: Final[bool]

    def __init__(self, agent: Agent, catalogue: Catalogue, *, allow_stale: bool) -> None:
        super().__init__(agent.kernel, f"{agent.path}/listing")
        self.agent = agent
        self.allow_stale = allow_stale
        self.catalogue = catalogue

    def start_query(self) -> int:
        """Return the token of a query that starts now, for ``query_state``."""
        return self.agent.connection.hangs_begun

    def query_state(self, token: int) -> QueryState:
        """Return the current state of the query with this token."""
        if not self.agent.process.running:
            return self._new_query_state
        return self.agent.connection.get_call_state(token) or self._new_query_state

    @computed
    def _new_query_state(self) -> QueryState:
        """The state of a new query, shared by all callers of this agent."""
        agent = self.agent
        process = agent.process
        if not process.alive:
            return "error"
        if not process.running:
            return "silent"

        if agent.reachability == "silent":
            return "silent"
        if agent.reachable_leader is not None:
            return "answered"
        if self.allow_stale and self._is_accepted_without_leader():
            return "stale"
        return "error"

    def _is_accepted_without_leader(self) -> bool:
        """Return whether a server accepts a stale query (``canServeReadRequest``).

        Before 1.2.3, it does so even if it has not heard from a leader since its start, and has no
        data. consul-template discards that answer as too old (``fetch`` in ``watch/view.go``).
        """
        agent = self.agent
        server = agent.server
        if server is None or agent.reachability != "answered":
            return False
        if not STALE_READS_NEED_CONTACT.applies_to(agent.gossip.spec.version):
            return True
        return server.has_seen_leader or agent.are_reads_delayed

    def nodes(self) -> tuple[tuple[str, str], ...]:
        """Return (name, address) of all nodes, including dead ones, sorted."""
        return self.catalogue.listed_nodes

    def services(self) -> tuple[tuple[str, tuple[tuple[str, str], ...]], ...]:
        """Return all services, each with the (node, address) of its passing instances, sorted."""
        return self.catalogue.passing_services
