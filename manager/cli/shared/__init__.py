"""What all commands use: options, the connection, the terminal, and exit codes."""
