"""The request path of the embedded API server, from HTTP to the verbs."""
