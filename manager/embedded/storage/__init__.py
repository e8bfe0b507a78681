"""Stores the objects of the embedded cluster, in memory and in SQLite."""
