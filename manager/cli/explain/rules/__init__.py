"""The decisions of `copyhold explain`. Like `policy`, they do no I/O."""
