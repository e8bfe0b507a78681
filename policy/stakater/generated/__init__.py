"""The rules that keep the random values, keys and certificates of charts and Go templates."""
