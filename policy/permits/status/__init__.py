"""The stored status of a permit and its vocabulary: phases, actors, the snapshot, the audit trail and the deadlines."""
