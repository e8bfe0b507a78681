"""ResourcePermits: temporary access with approvals and a signed audit trail."""
