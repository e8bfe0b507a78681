"""The pure parts of `make bench`."""
