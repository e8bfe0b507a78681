"""What auditors read: summaries, the access report, PermitRecords and the API server's audit log."""
