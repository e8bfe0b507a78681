"""Server-side apply and managedFields in the embedded API server."""
