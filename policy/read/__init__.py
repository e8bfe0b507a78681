"""The stage "read": the rules for the queries of a parent, and for the denials of its ServiceAccount."""
