"""The stage "render": places the rendered documents, and relates each target to its group and its producers."""
