"""Admission control: the policies that the API server enforces even while Copyhold is down, and the webhook server."""
