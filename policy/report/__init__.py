"""The stage "report": the parts of a status that describe failures and drift."""
