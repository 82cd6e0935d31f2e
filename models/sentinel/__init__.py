"""Redis Sentinel: failure detection, leader election and failover.

The real program checks everything at each timer tick. The model simulates a tick only if it changes
something: it starts or ends SDOWN or ODOWN, starts or advances a failover, or expires a reply.
Likewise, it simulates only unanswered PINGs, INFO replies that report a change or cause a
reconfiguration, hellos with new information, and queries to peers whose reply has changed.
"""
