"""Go's text/template in Python, with the same output and errors as Go, and with resource limits."""
