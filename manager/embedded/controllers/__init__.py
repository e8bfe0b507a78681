"""The control plane controllers of the embedded cluster. They react to changes in the store, between requests.

There are no workload controllers: a Deployment creates nothing, and no Pod runs.
"""

from copyhold.manager.embedded.controllers.controllers import Controllers

__all__ = ["Controllers"]
