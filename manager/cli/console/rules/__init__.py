"""The decisions of `copyhold console`. Like `policy`, they do no I/O."""
