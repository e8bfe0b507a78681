"""Decoding, defaults, validation and `kubectl get` columns of the built-in kinds.

`table.py` lists the functions of each kind, and `../strategy.py` calls them. Validation uses the real server's messages.
The behaviour is taken from a running server and from the Go types (`tests/realserver/gotypes.py`).
`tests/contract/test_kinds.py` compares all of it with the real server.
"""
