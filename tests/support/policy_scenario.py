"""A second scenario for the kill sweeps: the targets that need several requests for one change.

| Target | Policy | What happens to it |
| --- | --- | --- |
| ServiceAccount `robot` | `mergeLists`, `protection: Fields` | has a tenant's entry; two parents add, change and remove theirs |
| ConfigMap `frozen` | `recreate` | is immutable, and its data changes |
| Deployment `web` | | its strategy changes to `Recreate` |
| ConfigMap `restored` | a condition | was restored with the origin of an earlier parent |
| ConfigMap `wiped` | | its managedFields are wiped, and then its data changes |
"""

from typing import Any

from tests.support.api import Manifest, ref
from tests.support.ownership import GROUP, hold_of, holders, manager_of, marks
from tests.support.stage import VERSION, Stage, config_map, group

KIND = "GlobalTenantResource"
FORMER = "00000000-0000-4000-8000-000000000000"
"""The UID of the parent that the backup was taken from."""


class PolicyScenario:
    """Has the interface of `CrashScenario`."""

    chapters = ("create", "wipe", "change", "delete")
    targets = frozenset({"configmaps", "serviceaccounts", "deployments"})

    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.within = f"story={stage.mark}"
        self._told = 0
        self._parents: dict[str, Manifest] = {}
        self._uids: dict[str, str] = {}
        stage.create(self._robot("hers"))

    def act(self, chapter: str) -> None:
        """Perform the action that leads to a chapter."""
        api = self.stage.api
        if chapter == "create":
            self._told, self._uids = self._told + 1, {}
            api.create(self._restored()).expect(201)
            self._parents = {word: api.create(self._parent(word)).expect(201).body for word in ("one", "two")}
        elif chapter == "wipe":
            api.merge_patch(self._map("wiped", ""), {"metadata": {"managedFields": [{}]}}).expect(200)
        elif chapter == "change":
            self.stage.edit(self._parents["one"], resources=self._resources("one", "second"))
        else:
            for parent in self._parents.values():
                api.delete(parent).expect(200)

    def _labelled(self, manifest: Manifest) -> Manifest:
        return manifest | {"metadata": manifest["metadata"] | {"labels": {"story": self.stage.mark}}}

    def _robot(self, *names: str) -> Manifest:
        pulls = {"imagePullSecrets": [{"name": name} for name in names]}
        return self._labelled(ref("v1", "ServiceAccount", "robot", self.stage.home) | pulls)

    def _map(self, name: str, text: str) -> Manifest:
        return self._labelled(config_map(name, {"text": text}, self.stage.home))

    def _web(self, **spec: Any) -> Manifest:
        pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web:1"}]}}
        spec |= {"selector": {"matchLabels": {"app": "web"}}, "template": pod}
        return self._labelled(ref("apps/v1", "Deployment", "web", self.stage.home) | {"spec": spec})

    def _name(self, word: str) -> str:
        return self.stage.name(f"{word}-{self._told}")

    def _restored(self) -> Manifest:
        restored = self._map("restored", "saved")
        restored["metadata"]["labels"] |= {f"{GROUP}/managed": "true", f"parent.{GROUP}/{FORMER}": "created"}
        restored["metadata"]["annotations"] = {
            f"service-account.{GROUP}/{FORMER}": self.stage.account.user,
            f"origin.{GROUP}/{FORMER}": f"ConfigMap./{self.stage.home}/restored created Object {KIND}//{self._name('one')}",
        }
        return restored

    def _parent(self, word: str) -> Manifest:
        account = {"name": self.stage.account.name, "namespace": self.stage.account.namespace}
        spec = {"scope": "None", "serviceAccount": account, "resources": self._resources(word, "first")}
        return self._labelled(ref(VERSION, KIND, self._name(word)) | {"spec": spec})

    def _resources(self, word: str, text: str) -> list[Manifest]:
        merged = {"creation": "Merge", "protection": "Fields", "mergeLists": [".imagePullSecrets"]}
        if word == "two":
            return [group(self._robot("both"), policy=merged)]
        return [
            group(self._robot(text, "both"), policy=merged),
            group(self._map("frozen", text) | {"immutable": True}, policy={"recreate": True}),
            group(self._web() if text == "first" else self._web(strategy={"type": "Recreate"})),
            group(self._map("restored", text), policy={"condition": "object == null", "disposable": True}),
            group(self._map("wiped", text), policy={"protect": False}),
        ]

    def _objects(self) -> dict[str, Manifest]:
        wanted = (self._robot(), self._web(), *(self._map(name, "") for name in ("frozen", "restored", "wiped")))
        replies = (self.stage.api.get(each) for each in wanted)
        return {reply.body["metadata"]["name"]: reply.body for reply in replies if reply.status == 200}

    def difference(self, chapter: str) -> str:
        """The difference from the expected state, or an empty string."""
        parents = {word: self.stage.api.get(parent) for word, parent in self._parents.items()}
        found = {name: (_content(live), self._holds(live)) for name, live in self._objects().items()}
        text, made = "second" if chapter == "change" else "first", {"one": "created"}
        wanted: dict[str, tuple[Any, dict[str, str]]] = {
            "robot": (sorted(["hers", text, "both"]), {"one": "adopted", "two": "adopted"}),
            "web": ("Recreate" if chapter == "change" else "RollingUpdate", made),
            "frozen": (text, made),
            "restored": ("saved", made),
            "wiped": (text, made),
        }
        if chapter == "delete":
            wanted = {"robot": (["hers"], {})}
        if found != wanted:
            return f"{found} instead of {wanted}"
        done = (lambda reply: reply.status == 404) if chapter == "delete" else (lambda reply: _is_ready(reply.body))
        return "".join(f"{word}: {reply.body.get('status')}" for word, reply in parents.items() if not done(reply))

    def _holds(self, live: Manifest) -> dict[str, str]:
        """How each parent owns an object. Metadata of any other parent appears under its key."""
        proven = {word: parent for word, parent in self._parents.items() if manager_of(parent) in holders(live)}
        uids = tuple(parent["metadata"]["uid"] for parent in proven.values())
        shared = (f"{GROUP}/managed", f"{GROUP}/protected") if proven else ()
        left = {key: "left over" for key in marks(live) | holders(live) if not key.endswith((*uids, *shared))}
        return {word: hold_of(live, parent) or "" for word, parent in proven.items()} | left

    def check(self, chapter: str) -> None:
        """No object was replaced, except the immutable ConfigMap."""
        for name, live in self._objects().items():
            uid = live["metadata"]["uid"]
            assert (self._uids.setdefault(name, uid) != uid) == ((name, chapter) == ("frozen", "change")), name

    def put_back(self) -> None:
        """The last chapter has left everything as it was before the first."""
        self._parents = {}

    def close(self) -> None:
        """Clear the stage, also if a run ended in the middle."""
        self.stage.made.extend(self._parents.values())
        self.stage.close()


def _content(live: Manifest) -> Any:
    if live["kind"] == "ServiceAccount":
        return sorted(entry["name"] for entry in live.get("imagePullSecrets") or ())
    return live["spec"]["strategy"]["type"] if live["kind"] == "Deployment" else live["data"]["text"]


def _is_ready(parent: Manifest) -> bool:
    status = parent.get("status") or {}
    conditions = {one["type"]: one["status"] for one in status.get("conditions") or ()}
    current = status.get("observedGeneration") == parent["metadata"]["generation"]
    return current and (conditions["Ready"], conditions["Reconciling"]) == ("True", "False")
