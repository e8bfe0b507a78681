"""Runs example folders for `copyhold test`. Each folder serves as documentation, a test and a starting point."""
