"""What happens when a permit starts and while it is Active: its timers, its shared targets and the growth of its roles."""
