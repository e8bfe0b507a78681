"""The stage "rollout": lets a change reach the units in waves."""
