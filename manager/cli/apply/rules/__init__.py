"""The decisions of `copyhold apply`. Like `policy`, they do no I/O."""
