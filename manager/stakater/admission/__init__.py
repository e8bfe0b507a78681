"""The admission webhooks for the API groups of Template Operator."""
