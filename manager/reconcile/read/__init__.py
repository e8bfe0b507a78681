"""The stage "read": the requests and the caches through which the later stages see the cluster."""
