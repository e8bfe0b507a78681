"""Who may request a permit, and how a new request relates to earlier permits."""
