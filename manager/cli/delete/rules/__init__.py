"""The decisions of `copyhold delete`. Like `policy`, they do no I/O."""
