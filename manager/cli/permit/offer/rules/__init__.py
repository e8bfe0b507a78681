"""The decisions of `copyhold permit offer`. Like `policy`, they do no I/O."""
