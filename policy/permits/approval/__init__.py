"""Who may request or approve a permit, and on which terms."""
