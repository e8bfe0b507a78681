"""A user who installs the chart without values, and reads no warning, loses no data, leaks no Secret and keeps no access."""
