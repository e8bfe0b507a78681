"""Benchmarks of the controller on a real API server, compared with a bare loop that sends the same requests."""
