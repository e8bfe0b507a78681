"""The admission webhook that validates permits and signs their transitions."""
