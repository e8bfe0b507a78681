"""Performs the steps of a history through the API, and takes snapshots."""

from copyhold.apis.meta import CONFIRM_PRUNE, LEFT_BEHIND, RESUME_ROLLOUT
from tests.model.cluster import TENANT_LABEL
from tests.model.stakes.manifests import SOURCE, VERSIONS, reference, spec
from tests.model.stakes.snapshot import Object, Report, Snapshot
from tests.model.stakes.steps import EDITS
from tests.model.stakes.world import BOX, HOME, KINDS, LOCAL, NAMESPACES, PEOPLE, Key, stem
from tests.support.api import eventually, ref
from tests.support.stage import VERSION, config_map

PIN = "example.com/pin"
CLAIM_PROTECTION = "kubernetes.io/pvc-protection"
ANNOTATIONS = {"confirm": CONFIRM_PRUNE, "resume": RESUME_ROLLOUT}


class Cluster:
    """The Tenant, the namespaces, the sources and the parents of one history."""

    def __init__(self, stage, *, generated_roles):
        self.stage = stage
        self.api = stage.api
        self._parents = {}  # by UID
        self._kinds = {"Namespace"}  # those that the history has used

        tenant = stage.tenant("tenant", blue=stage.mark)
        for space in NAMESPACES:
            stage.namespace(space, tenant, blue=stage.mark)
        stage.made.append(reference(stage, BOX))
        if generated_roles:
            stage.use_generated_roles(stage.name(HOME))
        else:
            stage.service_account(stage.account.name, stage.name(HOME), cluster_admin=True)
        self.api.create(self._reference("source")).expect(201)
        self.api.create(ref("v1", "Secret", SOURCE, stage.home) | {"stringData": {"v": "1"}}).expect(201)

    def perform(self, step, world, snapshot):
        """Send the request of a step. `world` is the state after it."""
        match step:
            case (kind, word, *_) if kind in EDITS:
                self._apply(word, world.parents[word])
            case ("delete", word):
                self.api.delete(self._parent(word)).expect(200, 202)
            case ("confirm" | "resume" as kind, word) if word in snapshot.reports:
                if value := snapshot.reports[word].offer(ANNOTATIONS[kind]):
                    self._patch(self._parent(word), annotations={ANNOTATIONS[kind]: value})
            case ("label" | "unlabel" as kind, word, colour):
                self._patch(self._reference(word), labels={colour: self.stage.mark if kind == "label" else None})
            case ("join" | "leave" as kind, space):
                self._patch(self._reference(space), labels={TENANT_LABEL: self.stage.name("tenant") if kind == "join" else None})
            case ("destroy" | "vanish", word):
                self.api.delete(self._reference(word)).expect(200, 202)
            case ("appear", "tenant"):
                self.stage.tenant("tenant", **dict.fromkeys(world.labels["tenant"], self.stage.mark))
            case ("appear", "source"):
                self.api.create(self._reference("source")).expect(201)
            case ("pin", space, name) if snapshot.is_alive(Key(space, name)):
                self._patch(reference(self.stage, name, space), finalizers=[PIN])
            case ("unpin",):
                self._remove_finalizers(key for key, found in snapshot.objects.items() if found.pinned)

    def close(self):
        """Remove the finalizers that would keep the namespaces after the test."""
        self._remove_finalizers(key for key, found in self.snapshot().objects.items() if found.pinned or key.is_data)

    def _remove_finalizers(self, keys):
        for key in keys:
            self.api.merge_patch(reference(self.stage, key.name, key.space), {"metadata": {"finalizers": None}}).expect(200, 404)

    def snapshot(self):
        """Read everything, once Kubernetes has done its part of each deletion."""
        return eventually(self._read, timeout=60)

    def kinds(self):
        """The kinds that the history has used, with their versions."""
        return [(VERSIONS.get(kind, "v1"), kind) for kind in sorted(self._kinds)]

    def _read(self):
        snapshot = Snapshot({}, {}, {})
        for version, kind in self.kinds():
            for item in self.api.list(version, kind).expect(200).body["items"]:
                self._add(snapshot, item)
        for word in self._parents.values():
            reply = self.api.get(self._parent(word)).expect(200, 404)
            if reply.status == 200:
                snapshot.reports[word] = Report(reply.body)

        for space in filter(snapshot.namespaces.get, snapshot.namespaces):
            ending = [found.terminating for key, found in snapshot.objects.items() if key.space == space and key.name != BOX]
            if space == HOME and LOCAL in snapshot.reports:
                ending.append("deletionTimestamp" in snapshot.reports[LOCAL].manifest["metadata"])
            assert set(ending) == {True}, f"Kubernetes is still deleting {space}"
        return snapshot

    def _add(self, snapshot, item):
        metadata = item["metadata"]
        space, _, mark = metadata.get("namespace", metadata["name"]).partition("-")
        if mark != self.stage.mark:
            return
        name = metadata["name"] if "namespace" in metadata else space
        terminating = "deletionTimestamp" in metadata
        if "namespace" not in metadata:
            snapshot.namespaces[space] = terminating
        if stem(name) not in KINDS:
            return

        finalizers = metadata.get("finalizers", [])
        if terminating and finalizers == [CLAIM_PROTECTION]:  # the test servers do not run the controller that removes it
            self._remove_finalizers([Key(space, name)])
        managers = {entry["manager"].rpartition("/")[2] for entry in metadata.get("managedFields", ())}
        is_left = LEFT_BEHIND in metadata.get("labels", ())
        volumes = item["spec"]["template"]["spec"].get("volumes", ()) if stem(name) == "app" else ()
        snapshot.objects[Key(space, name)] = Object(
            uid=metadata["uid"],
            owners=frozenset(word for uid, word in self._parents.items() if uid in managers and not is_left),
            terminating=terminating,
            pinned=PIN in finalizers,
            people=frozenset(subject["name"] for subject in item.get("subjects") or () if subject["name"] in PEOPLE),
            mounts=frozenset(volume["name"] for volume in volumes),
            role=item.get("roleRef", {}).get("name", ""),
            is_left=is_left,
        )

    def _apply(self, word, parent):
        self._kinds.update(KINDS[stem(name)] for name in parent.groups)
        fields = spec(self.stage, word, parent)
        self.stage.grant_for(fields["resources"])
        reply = self.api.apply(self._parent(word) | {"spec": fields}).expect(200, 201)
        if reply.status == 201:
            self._parents[reply.body["metadata"]["uid"]] = word
            self.stage.made.append(reply.body)

    def _patch(self, manifest, **metadata):
        self.api.merge_patch(manifest, {"metadata": metadata}).expect(200)

    def _parent(self, word):
        if word == LOCAL:
            return ref(VERSION, "TenantResource", self.stage.name(word), self.stage.name(HOME))
        return ref(VERSION, "GlobalTenantResource", self.stage.name(word))

    def _reference(self, word):
        if word == "source":
            return config_map(SOURCE, namespace=self.stage.home)
        if word == "tenant":
            return ref(VERSION, "Tenant", self.stage.name(word))
        return ref("v1", "Namespace", self.stage.name(word))
