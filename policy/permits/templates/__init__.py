"""What a permit template may contain, and what is known before it is rendered."""
