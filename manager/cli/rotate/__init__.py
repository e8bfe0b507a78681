"""`copyhold rotate`: replaces the values of generated Secrets, or restores their previous ones."""
