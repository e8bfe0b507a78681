"""The network namespaces of a cluster and its Pods.

They have no external route, and the kernel deletes each one when its last user exits. A network namespace belongs to a thread.
The threads and processes that it starts inherit the namespace.
"""

import ctypes
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

CLONE_NEWNET = 0x40000000
NODE_IP = "10.244.0.1"
API_IP = "10.0.0.1"
CURRENT = Path("/proc/thread-self/ns/net")


def _call(function: str, *arguments: int) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), function)(*arguments):
        raise OSError(ctypes.get_errno(), f"{function}: {os.strerror(ctypes.get_errno())}")


def _ip(*commands: str) -> None:
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextmanager
def _new_namespace() -> Iterator[str]:
    """Move this thread to a new namespace for the block. Yields the path of the previous one."""
    with CURRENT.open() as previous:
        _call("unshare", CLONE_NEWNET)
        try:
            _ip("link set lo up")
            yield f"/proc/{os.getpid()}/fd/{previous.fileno()}"
        finally:
            _call("setns", previous.fileno(), CLONE_NEWNET)


@contextmanager
def node_network() -> Iterator[None]:
    """Run the block in a namespace with a bridge for the Pods, in which every Service address is local."""
    with _new_namespace():
        _ip(
            # Without a fixed MAC address, the bridge changes its address when Pods are added or deleted.
            "link add name pods address 02:00:00:00:00:01 type bridge",
            f"address add {NODE_IP}/24 dev pods",
            "link set pods up",
            "route add local 10.0.0.0/24 dev lo",
        )
        yield


def pod_ip(number: int) -> str:
    """The IP address of the Pod with this index."""
    return f"10.244.0.{number + 2}"


@contextmanager
def pod_network(number: int) -> Iterator[str]:
    """Inside `node_network`: connect a new namespace to the bridge, and yield its path. The thread stays on the node."""
    with _new_namespace() as node:
        _ip(
            f"link add name eth0 type veth peer name pod{number} netns {node}",
            f"address add {pod_ip(number)}/24 dev eth0",
            "link set eth0 up",
            f"route add default via {NODE_IP}",
        )
        namespace = CURRENT.open()
    with namespace:
        _ip(f"link set pod{number} master pods up")
        yield f"/proc/{os.getpid()}/fd/{namespace.fileno()}"
