"""Who may approve a permit, on which terms, and the status during its review."""
