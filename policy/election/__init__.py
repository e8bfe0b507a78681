"""The Lease protocol and the assignment of shards to replicas, as pure functions."""
