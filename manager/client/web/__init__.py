"""The web console: pages for permits and resources, served on loopback with the credentials of the user."""
