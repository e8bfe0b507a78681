"""The decisions for the Template Operator APIs, as pure functions."""
