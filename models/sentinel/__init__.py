"""Redis Sentinel: failure detection, leader election and failover.

Start with ``Sentinel._tick`` in ``sentinel.py``, the timer that drives every step. Then follow a
failover through these modules:

1. ``link``: a PING to the master goes unanswered for ``down-after-milliseconds``.
2. ``redis_view``: the Sentinel considers the master subjectively down (SDOWN).
3. ``peer_view``: it asks its peers. If a quorum agrees, the master is objectively down (ODOWN).
4. ``failover``: a majority elects a leader, which promotes a replica and repoints the others.
5. ``hello``: the leader announces the new master, and its peers switch to it.
6. ``client_view`` and ``subscription``: the clients learn the new address.

``timers`` has the protocol's constants, ``known_instances`` the discovery of replicas and peers,
and ``event_loop`` the delays caused by disk writes. ``spec`` defines the options. ``group`` and
``store_failover`` connect the Sentinels to the rest of a design.

The real program checks everything at each timer tick. The model simulates a tick only if it changes
something: it starts or ends SDOWN or ODOWN, starts or advances a failover, or expires a reply.
Likewise, it simulates only unanswered PINGs, INFO replies that report a change or cause a
reconfiguration, hellos with new information, and queries to peers whose reply has changed.

Its reader is in ``experiments/config_files/programs/sentinel``.
"""
