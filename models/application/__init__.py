"""Applications: their instances, their connections to data stores, and calls between them."""
