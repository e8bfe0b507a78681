"""Compiles, validates and evaluates one ValidatingAdmissionPolicy."""
