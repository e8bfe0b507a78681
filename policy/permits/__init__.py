"""The permit lifecycle as pure functions: phases, approvals, grants and the audit trail."""
