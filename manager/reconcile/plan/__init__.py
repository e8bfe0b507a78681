"""The stage "plan": finds the live targets and their other parents, and decides. It writes nothing."""
