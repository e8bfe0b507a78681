"""Server-side apply: payloads, and ownership as recorded in managedFields."""
