"""A kopf operator for the kind Database. Run it with `kopf run database.py --all-namespaces`."""

import secrets
from typing import Any

import kopf

import copyhold

DATABASES = ("shop.example.com", "databases")


def groups(name: str, spec: kopf.Spec) -> list[copyhold.Group]:
    """The objects that a Database needs. Copyhold prunes those that this function no longer returns."""
    labels = {"database": name}
    server = {"name": "postgres", "image": f"postgres:{spec['version']}", "envFrom": [{"secretRef": {"name": name}}]}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [server]}}
    targets = [manifest("apps/v1", "Deployment", name, spec={"selector": {"matchLabels": labels}, "template": pod})]
    if spec["expose"]:
        targets.append(manifest("v1", "Service", name, spec={"selector": labels, "ports": [{"port": 5432}]}))
    password = manifest("v1", "Secret", name, stringData={"POSTGRES_PASSWORD": secrets.token_urlsafe()})
    return [
        # The password is created once, and outlives the Database.
        copyhold.Group("password", [password], copyhold.Policy(condition="object == null", deletion="Orphan", protect=False)),
        copyhold.Group("server", targets, copyhold.Policy(force=True, protect=False)),
    ]


def manifest(api_version: str, kind: str, name: str, **fields: Any) -> dict[str, Any]:
    """An object without a namespace. Copyhold puts it into the namespace of the Database."""
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


@kopf.on.create(*DATABASES)
@kopf.on.update(*DATABASES)
@kopf.on.resume(*DATABASES)
@kopf.on.delete(*DATABASES)
@kopf.timer(*DATABASES, interval=60, initial_delay=60)  # repairs drift
async def reconcile(body: kopf.Body, patch: kopf.Patch, logger: kopf.Logger, **_: Any) -> None:
    """Apply and prune the objects of a Database, or clean up after its deletion."""
    name = body["metadata"]["name"]
    async with copyhold.connect() as manager:
        result = await manager.reconcile(body, groups(name, body.spec))
    if not result.ready and result.requeue_after is not None:
        raise kopf.TemporaryError(result.message, delay=result.requeue_after)
    if not result.ready:
        logger.error(result.message)  # a retry does not help until the spec is corrected
    elif not result.finalized:
        patch.status["endpoint"] = f"{name}.{body['metadata']['namespace']}:5432" if body.spec["expose"] else None
