"""What a user can read from the API server at one moment."""

import re
from typing import NamedTuple


class Object(NamedTuple):
    """A target, or a former one."""

    uid: str
    owners: frozenset  # the parents in its managedFields
    terminating: bool
    pinned: bool
    people: frozenset
    mounts: frozenset
    role: str = ""
    is_left: bool = False  # a deleted parent has left it behind, so it has no owner


class Report(NamedTuple):
    """A parent with its status."""

    manifest: dict

    @property
    def status(self):
        """The status, which is empty at first."""
        return self.manifest.get("status", {})

    @property
    def is_current(self):
        """Whether the controller has seen this spec."""
        return self.status.get("observedGeneration") == self.manifest["metadata"]["generation"]

    @property
    def is_ready(self):
        """Whether the parent is Ready with this spec."""
        return self.is_current and self.condition("Ready").get("status") == "True"

    @property
    def awaits_dependency(self):
        """Whether `dependsOn` blocks the parent."""
        return self.condition("Ready").get("reason", "").startswith("Dependency")

    @property
    def text(self):
        """The messages of all conditions."""
        return " | ".join(filter(None, (condition.get("message") for condition in self.status.get("conditions", ()))))

    def condition(self, type_):
        """A condition, or an empty dictionary."""
        return next((condition for condition in self.status.get("conditions", ()) if condition["type"] == type_), {})

    def reasons(self, name):
        """The reasons of the targets with this name, apart from success."""
        items = (item for item in self.status.get("processedItems", ()) if item["name"].partition("-")[0] == name)
        return {item["status"]["reason"] for item in items} - {"Succeeded"}

    def asks_about(self, key):
        """Whether the status says that the removal of an object needs a confirmation."""
        for item in self.status.get("processedItems", ()):
            names = item.get("namespace", item["name"]), item["name"]
            if tuple(name.partition("-")[0] for name in names) == key:
                return item["status"]["reason"] == "PruneBlocked"
        return False

    def offer(self, annotation):
        """A new value that a condition advises for this annotation, or None."""
        present = self.manifest["metadata"].get("annotations", {}).get(annotation)
        text = f"{self.condition('PruneBlocked').get('message')} {self.text}"
        return next((value for value in re.findall(rf"{annotation}=([\w-]+)", text) if value != present), None)


class Snapshot(NamedTuple):
    """Objects by key, and reports by parent. `namespaces` says of each existing one whether it is terminating."""

    objects: dict
    reports: dict
    namespaces: dict

    def is_alive(self, key):
        """Whether an object exists, and neither it nor its namespace is being deleted."""
        return key in self.objects and not self.objects[key].terminating and self.is_active(key.space)

    def is_active(self, space):
        """Whether a namespace exists, and is not being deleted."""
        return self.namespaces.get(space) is False

    def people(self, key):
        """Who has access through an object. A terminating binding still grants it."""
        return self.objects[key].people if key in self.objects else frozenset()

    def deletions(self):
        """A value that changes with each step in the deletion of a namespace, or of an object with a finalizer."""
        return self.namespaces, {found.uid for found in self.objects.values() if found.terminating}
