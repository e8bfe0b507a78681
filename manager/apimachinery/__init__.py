"""The rules of the Kubernetes API server, without a server. The controller, the previews and the embedded cluster use them.

| Package | Contents |
| --- | --- |
| `strategy.py` | the steps that an object passes between the request body and the store |
| `policies/` | compiling, matching and evaluating a ValidatingAdmissionPolicy |
| `kinds/`, `crd/` | schemas, defaults and validation of built-in kinds and of custom resources |
| `meta/` | shared types: users, statuses, schemas, selectors and field sets |
| `data/` | schemas, Go types and default roles, recorded from a real server by `make facts` |
"""
