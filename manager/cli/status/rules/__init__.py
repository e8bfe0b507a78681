"""The decisions of `copyhold status`. Like `policy`, they do no I/O."""
