"""Reads what earlier releases have stored, so that the other packages know only today's format.

Each kind of stored data has one reader, and only these readers may import this package (see the contract in `pyproject.toml`).
A fact that a release did not store is unknown in today's format, and needs no code here.

| Stored data | Differs up to | Module | Reader |
| --- | --- | --- | --- |
| the status of a parent or a v2 Template | 0.7.0 | `migrate` | the API client |
| the origins of a target | 0.5.0 | `annotations` | `policy.ssa.origin` |
| the record of an exception | 0.6.0 | `exceptions` | `policy.permits.exceptions.record` |
| a permit, whose signed status cannot be converted | 0.1.0 | `permits` | its verifier and its schedule |
| a stored rendering | 0.4.0 | `renderings` | `policy.stakater.generated.stored` |
| Leases | 0.7.0 | `leases` | the elector |
| a webhook configuration | 0.7.0 | `webhooks` | the registration of the webhooks |
| generated roles; published settings | 0.6.0; 0.7.0 | `roles`; `settings` | the check before an upgrade |
"""
