"""`copyhold import capsule`: converts Capsule's replications and permit templates, and hands targets over to Copyhold."""
