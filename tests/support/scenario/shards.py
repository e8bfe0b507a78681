"""Parents in every shard, for several replicas."""

from urllib.parse import parse_qs

from copyhold.policy.election.leases import SHARDS
from copyhold.policy.election.membership import shard_of
from tests.support.api import Manifest
from tests.support.process import Place
from tests.support.proxy import Proxy
from tests.support.stage import config_map, group


def uid(parent: Manifest) -> str:
    text: str = parent["metadata"]["uid"]
    return text


def shard(parent: Manifest) -> str:
    """The Lease on which a parent depends."""
    return f"copyhold-shard-{shard_of(uid(parent), SHARDS)}"


def parents_everywhere(place: Place, tenant: str, *groups: Manifest) -> list[Manifest]:
    """Parents with the same groups, at least one in every shard. Each has its own number in the names of its targets."""
    made: list[Manifest] = []
    while len({shard(parent) for parent in made}) < SHARDS:
        made.append(place.parent(tenant, group(config_map(f"shared-{len(made)}", {"number": f"n{len(made)}"}))))
    return made


def applied_for(proxy: Proxy) -> set[str]:
    """The field managers with which a replica has applied targets."""
    applies = (sent for sent in proxy.sent if sent.method == "PATCH" and "/configmaps/" in sent.path)
    return {parse_qs(sent.query)["fieldManager"][0] for sent in applies}
