"""Allocates the cluster IPs and node ports of Services, and keeps or releases them on update.

Only IPv4 is supported. Free addresses and ports are computed from the existing Services; there is no other allocation state.
"""

from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from ipaddress import IPv4Address, IPv4Network

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, invalid

ADDRESSES = IPv4Network("10.0.0.0/16")
FIRST_ADDRESS = 10
"""The lowest addresses are reserved for the cluster's own Services: `kubernetes` has the first, and DNS the tenth."""

NODE_PORTS = range(30000, 32768)
NONE = "None"


def make(service: Manifest, now: datetime) -> None:
    """Reset the status, copy `clusterIP` to `clusterIPs`, and default the IP families."""
    del now
    service["status"] = {"loadBalancer": {}}
    spec = service["spec"]
    if spec.get("clusterIP") and not spec.get("clusterIPs"):
        spec["clusterIPs"] = [spec["clusterIP"]]
    _families(spec)


def mend(new: Manifest, old: Manifest) -> None:
    """Keep allocated addresses and ports that the client omits, and drop those that the new type does not need."""
    _keep(new["spec"], old["spec"])
    _sync_cluster_ips(new["spec"], old["spec"])
    _drop(new["spec"], old["spec"])
    _families(new["spec"])
    if new["spec"]["type"] != "LoadBalancer":
        new["status"] = {"loadBalancer": {}}


def allot(service: Manifest, old: Manifest | None, others: Iterable[Manifest]) -> Manifest:
    """Allocate the cluster IP and node ports of a Service. `others` may include its old version.

    Raises StatusError 422 if a requested address or port is in use or out of range.
    """
    spec = dict(service["spec"])
    rest = [each for each in others if each["metadata"].get("uid") != service["metadata"].get("uid")]
    wrong = [*_allot_address(spec, rest), *_allot_ports(spec, old, rest)]
    if wrong:
        raise invalid(ObjectName("", "Service", service["metadata"]["name"]), wrong)
    return service | {"spec": spec}


# Addresses


def needs_address(spec: Manifest) -> bool:
    """Return True unless the type is ExternalName. A headless Service has the address `None`."""
    return bool(spec["type"] != "ExternalName")


def _allot_address(spec: Manifest, others: Sequence[Manifest]) -> Iterator[Cause]:
    if not needs_address(spec):
        return
    wanted, taken = spec.get("clusterIP"), {each["spec"].get("clusterIP") for each in others}
    if wanted == NONE:
        return
    if not wanted:
        spec["clusterIP"] = _free_address(taken)
        spec["clusterIPs"] = [spec["clusterIP"]]
    elif why := _address_error(wanted, taken):
        yield causes.invalid("spec.clusterIPs", spec.get("clusterIPs", []), f"failed to allocate IP {wanted}: {why}")


def _free_address(taken: set[str | None]) -> str:
    start = int(ADDRESSES.network_address) + FIRST_ADDRESS + 1
    for number in range(start, int(ADDRESSES.broadcast_address)):
        address = str(IPv4Address(number))
        if address not in taken:
            return address
    raise LookupError("all cluster IPs are taken")


def _address_error(wanted: str, taken: set[str | None]) -> str:
    try:
        address = IPv4Address(wanted)
    except ValueError:
        # Validation reports this.
        return ""
    if address not in ADDRESSES:
        return f"the provided IP ({wanted}) is not in the valid range. The range of valid IPs is {ADDRESSES}"
    return "provided IP is already allocated" if wanted in taken else ""


def _families(spec: Manifest) -> None:
    if not needs_address(spec):
        return
    if spec.get("clusterIP") == NONE and not spec.get("selector"):
        spec.setdefault("ipFamilies", ["IPv4", "IPv6"])
        spec.setdefault("ipFamilyPolicy", "RequireDualStack")
        return
    spec.setdefault("ipFamilies", ["IPv4"])
    spec.setdefault("ipFamilyPolicy", "SingleStack")


# Ports


def needs_node_ports(spec: Manifest) -> bool:
    """Return True if the Service's type uses node ports."""
    return spec["type"] in ("NodePort", "LoadBalancer")


def needs_health_port(spec: Manifest) -> bool:
    """Return True for a load balancer with `externalTrafficPolicy: Local`, which needs a health check port."""
    return spec["type"] == "LoadBalancer" and spec.get("externalTrafficPolicy") == "Local"


def _allot_ports(spec: Manifest, old: Manifest | None, others: Sequence[Manifest]) -> Iterator[Cause]:
    taken = {(port.get("protocol"), port["nodePort"]) for each in others for port in _ports(each) if port.get("nodePort")}
    taken |= {(None, each["spec"]["healthCheckNodePort"]) for each in others if each["spec"].get("healthCheckNodePort")}
    numbers = {number for _, number in taken}
    if needs_node_ports(spec):
        yield from _node_ports(spec, {port["nodePort"] for port in _ports(old) if port.get("nodePort")}, numbers)
    if needs_health_port(spec) and not spec.get("healthCheckNodePort"):
        used = numbers | {port.get("nodePort", 0) for port in spec.get("ports", ())}
        spec["healthCheckNodePort"] = _free_port(used)


def _node_ports(spec: Manifest, own: set[int], taken: set[int]) -> Iterator[Cause]:
    ports = [dict(each) for each in spec.get("ports", ())]
    automatic = spec["type"] == "NodePort" or spec.get("allocateLoadBalancerNodePorts", True)
    used = taken | {port["nodePort"] for port in ports if port.get("nodePort")}
    by_port = {port["port"]: port["nodePort"] for port in reversed(ports) if port.get("nodePort")}
    for index, port in enumerate(ports):
        wanted = port.get("nodePort")
        if wanted and wanted not in own and (why := _port_error(wanted, taken)):
            yield causes.invalid(f"spec.ports[{index}].nodePort", wanted, why)
        if wanted or not automatic:
            continue
        # Two protocols on one port share a node port.
        port["nodePort"] = by_port.setdefault(port["port"], _free_port(used))
        used.add(port["nodePort"])
    if ports:
        spec["ports"] = ports


def _port_error(wanted: int, taken: set[int]) -> str:
    if wanted not in NODE_PORTS:
        span = f"{NODE_PORTS.start}-{NODE_PORTS.stop - 1}"
        return f"provided port is not in the valid range. The range of valid ports is {span}"
    return "provided port is already allocated" if wanted in taken else ""


def _free_port(taken: set[int]) -> int:
    return next(number for number in NODE_PORTS if number not in taken)


def _ports(service: Manifest | None) -> Sequence[Manifest]:
    return (service or {"spec": {}})["spec"].get("ports") or ()


# Changes


def _keep(new: Manifest, old: Manifest) -> None:
    """Restore the allocated values that the client omitted."""
    if needs_address(old) and needs_address(new):
        for each in ("clusterIP", "clusterIPs"):
            if not new.get(each) and old.get(each):
                new[each] = old[each]
    if needs_node_ports(old) and needs_node_ports(new):
        _keep_ports(new, old)
    if needs_health_port(old) and needs_health_port(new) and "healthCheckNodePort" in old:
        new.setdefault("healthCheckNodePort", old["healthCheckNodePort"])


def _keep_ports(new: Manifest, old: Manifest) -> None:
    before = {port.get("nodePort") for port in old.get("ports", ())}
    used = before & {port.get("nodePort") for port in new.get("ports", ())}
    by_name = {port.get("name", ""): port.get("nodePort") for port in old.get("ports", ())}
    for port in new.get("ports", ()):
        known = by_name.get(port.get("name", ""))
        if not port.get("nodePort") and known and known not in used:
            port["nodePort"] = known


def _sync_cluster_ips(new: Manifest, old: Manifest) -> None:
    """Update `clusterIPs` if an older client changed only `clusterIP`."""
    if new.get("clusterIP") == old.get("clusterIP") or new.get("clusterIPs") != old.get("clusterIPs"):
        return
    if new.get("clusterIP"):
        new["clusterIPs"] = [new["clusterIP"]]
    else:
        new.pop("clusterIPs", None)


def _drop(new: Manifest, old: Manifest) -> None:
    """Remove the fields that only the old type needed, unless the client changed them."""
    if needs_address(old) and not needs_address(new):
        if all(new.get(each) == old.get(each) for each in ("clusterIP", "clusterIPs")):
            _pop(new, "clusterIP", "clusterIPs")
        _pop_same(new, old, "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy")
    if needs_node_ports(old) and not needs_node_ports(new):
        before = {port.get("nodePort") for port in old.get("ports", ())}
        if all(port.get("nodePort") in before | {None} for port in new.get("ports", ())):
            for port in new.get("ports", ()):
                port.pop("nodePort", None)
    if needs_health_port(old) and not needs_health_port(new):
        _pop_same(new, old, "healthCheckNodePort")
    if old["type"] == "LoadBalancer" != new["type"]:
        _pop_same(new, old, "allocateLoadBalancerNodePorts", "loadBalancerClass")
    if outside(old) and not outside(new):
        _pop_same(new, old, "externalTrafficPolicy")


def outside(spec: Manifest) -> bool:
    """Return True if the Service is reachable from outside the cluster."""
    return needs_node_ports(spec) or (spec["type"] == "ClusterIP" and bool(spec.get("externalIPs")))


def _pop(spec: Manifest, *fields: str) -> None:
    for each in fields:
        spec.pop(each, None)


def _pop_same(new: Manifest, old: Manifest, *fields: str) -> None:
    _pop(new, *(each for each in fields if new.get(each) == old.get(each)))
