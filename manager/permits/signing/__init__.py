"""Signs and verifies the audit trail of a permit, and manages the signing keys."""
