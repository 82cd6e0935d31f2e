"""CloudNativePG: a Kubernetes operator, with an instance manager in each pod."""
