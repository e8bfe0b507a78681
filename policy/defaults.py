"""The defaults of the controller's flags that `--help` shows. This module imports nothing, so that `--help` stays fast."""

ACCOUNT_GRACE = 60.0
IMPERSONATION = ("copyhold-accounts/*", "*/copyhold-runner")  # as in deploy/manager/impersonation.yaml
MAX_TENANT_TARGETS = 50_000
PERMIT_KEEP_FOR = "90d"
TEMPLATE_STEPS = 200_000_000
WIDTH = 24  # more concurrent requests do not make a kube-apiserver faster
WORKERS = 4
