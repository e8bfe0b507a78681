"""The command that serves the web console. The console itself is `manager.web`."""
