"""Pulls and inspects one chart in a separate process, so that the controller never parses data from a repository."""
