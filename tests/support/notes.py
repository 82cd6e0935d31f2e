"""Notes that commands print on stderr for shipped inputs."""

from typing import Final

DECK_REDIS_NOTE: Final = (
    "sengu: note: in deck-redis, the figures omit the effect of packet loss on Consul; "
    "added latency on Consul and client libraries (not modelled)\n"
)
"""The first line of a study of deck-redis under cloud-2015."""
