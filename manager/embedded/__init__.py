"""An in-process Kubernetes API server for laptops, previews, examples and tests. `cluster.Embedded` starts it.

Everything between the body of a request and its response is synchronous, so each write is atomic:

    HTTP -> authentication -> impersonation -> authorization -> verb -> patch or apply -> admission -> store

| Package | Contents |
| --- | --- |
| `apiserver/` | the request path above, discovery, lists and watches |
| `auth/` | authentication, impersonation and RBAC |
| `policies/`, `webhooks/` | ValidatingAdmissionPolicies, and admission webhooks that have a URL |
| `fieldmanager/`, `patch/` | server-side apply, and the other patch types |
| `storage/` | objects and revisions, in memory and in SQLite |
| `controllers/` | control plane controllers, such as the garbage collector |
| `meta/` | HTTP requests and replies |

The schemas, defaults and validation of the kinds are in `manager.apimachinery`.
Any difference from a real API server is a bug, unless docs/reference/embedded-cluster.md lists it.
"""
