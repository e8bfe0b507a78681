"""Tests of the models of Template Operator's kinds."""
