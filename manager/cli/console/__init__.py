"""`copyhold console`: pages for permits and resources, served with the credentials of the user."""
