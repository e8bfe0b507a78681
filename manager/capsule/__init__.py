"""`copyhold import capsule`: reads Capsule's replications, and hands their targets over to Copyhold."""
