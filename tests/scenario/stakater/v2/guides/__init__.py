"""The situations of the how-to guides of Template Operator v2, with the results that the guides state."""
