"""The decisions of `copyhold copy`. Like `policy`, they do no I/O."""
