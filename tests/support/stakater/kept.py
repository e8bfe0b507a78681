"""Charts with objects that Helm keeps."""

import yaml

from copyhold.apis.instance_keys import HELM_RESOURCE_POLICY
from tests.scenario.cases import widgets
from tests.support.api import ref
from tests.support.charts import Repository, chart
from tests.support.stage import config_map

KEEP = {HELM_RESOURCE_POLICY: "keep"}


def claim(name, **metadata):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    return ref("v1", "PersistentVolumeClaim", name) | {"metadata": {"name": name, **metadata}, "spec": spec}


def within(target, namespace):
    return target | {"metadata": target["metadata"] | {"namespace": namespace}}


def exists(stage, target):
    reply = stage.api.get(target)
    return reply.status == 200 and "deletionTimestamp" not in reply.body["metadata"]


def crd(stage, word, *names):
    """A CRD with these versions, in a group of its own."""
    versions = [widgets.version(name, storage=name == "v1") for name in names or ("v1",)]
    manifest = widgets.definition(stage, *versions)
    api_group = f"{word}.{stage.mark}.test"
    return manifest | {"metadata": {"name": f"widgets.{api_group}"}, "spec": manifest["spec"] | {"group": api_group}}


def archive(stage, version, word="chart"):
    """Version 2.0.0 drops a kept and a plain ConfigMap, and adds a version to the CRD of `crds/`."""
    is_first = version == "1.0.0"
    objects = [claim("data", annotations=KEEP), claim("scratch"), crd(stage, f"{word}-templated")]
    objects += [config_map("dropped"), config_map("dropped-kept", annotations=KEEP)] if is_first else []
    installed = yaml.safe_dump(crd(stage, word, *(("v1",) if is_first else ("v1", "v2"))))
    files = {"crds/widgets.yaml": f"---\n# Source: db/templates/generated.yaml\n{installed}"}
    return chart("db", version, templates={"objects.yaml": yaml.safe_dump_all(objects)}, files=files)


def publish(serve, archives):
    repository = Repository()
    for version, packed in archives.items():
        repository.add(packed, "db", version)
    return f"https://127.0.0.1:{serve(repository).port}"


def remaining(stage, space, word):
    targets = {name: within(claim(name), space) for name in ("data", "scratch")}
    targets |= {name: config_map(name, namespace=space) for name in ("dropped", "dropped-kept")}
    targets |= {"crds/": crd(stage, word), "templates/": crd(stage, f"{word}-templated")}
    return {name for name, target in targets.items() if exists(stage, target)}
