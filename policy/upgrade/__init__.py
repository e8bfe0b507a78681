"""Reads what earlier releases have stored, so that the other packages know only today's form.

The code that reads stored data calls a module here. It gets today's form, or a plain value if the old data keeps its old meaning
until the next edit. `tests/policy/upgrade/test_boundary.py` lists the exceptions.

| Releases | Stored differently | Module |
| --- | --- | --- |
| 0.1.0 | a status without `summary`; no targets in `kube-*` namespaces | `parents` |
| 0.1.0 | records of Helm hooks | `records` |
| 0.1.0 | targets without the origin annotation | `annotations` |
| 0.1.0 | a denied permit without an end; a requester's signature without a time | `permits` |
| 0.1.0 | an empty `targetNamespaces.explicit` in place of a `deny` list | `templates` |
| 0.1.0 | lists inside lists as parameters; dropped keys, and texts in place of null | `instances` |
| up to 0.2.0 | a status without `appliedSpec`; targets that a blocked parent did not prune | `parents` |
| 0.2.0 | a rollout without `declared`, `unhealthy` and `halt` | `rollouts` |
| 0.3.0 | a takeover of the applied fields only, without an annotation | `takeovers` |
| up to 0.3.0 | digests of groups that had fewer fields | `digests` |
| up to 0.3.0 | targets without a lineage | `annotations` |
| up to 0.3.0 | Leases with an older protocol, or with none | `leases` |
| up to 0.3.0 | the inventory of a library's owner without a condition type | `library_owners` |
| up to 0.3.0 | charts that were rendered without the cluster; no stored renderings | `instances`, `renderings` |
| up to 0.4.0 | a status without `stalledAtUpgrade` | `parents` |
| up to 0.4.0 | owner references on targets that must outlive their instance | `instances` |
| 0.4.0 | renderings with fewer fields | `renderings` |
| 0.4.0, 0.5.0 | lists of the fields that end with a permit, in place of their earlier values | `exceptions` |
| 0.5.0, 0.6.0 | a second record of an exception, by the parent; no digests of the permit's values | `exceptions` |
| up to 0.5.0; up to 0.7.0 | follow-up permits without `firstUid`; without `extendedUid` | `follow_ups` |
| up to 0.6.0 | a status without `addsSystemNamespaces`; no `kube-*` namespaces in `deployedNamespaces` | `parents` |
| up to 0.6.0 | a status without `failures`, of a parent that waits for a dependency | `parents` |
| up to 0.6.0 | generated roles without their own label, whose prune roles do not suffice alone | `roles` |
| up to 0.7.0 | webhooks in place of the admission policies | `webhooks` |
| up to 0.7.0 | published settings with `confirmDataDeletion` | `settings` |
"""
