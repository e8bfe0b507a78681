"""Types that all parts of the embedded cluster share: HTTP requests and replies, and Go's errors for malformed JSON."""
