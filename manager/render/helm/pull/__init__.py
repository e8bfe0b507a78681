"""Pulls one chart and looks at it, in a process of its own: what a repository sends is never read in the manager."""
