"""What a permit grants, and to whom."""
