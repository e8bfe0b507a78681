"""A record stays while one API server does not serve its kind yet."""

import pytest

import copyhold
from tests.support.api import ref
from tests.support.library import GROUP, OPEN, define, definition, intercepted


@pytest.mark.essential
def test_a_target_is_pruned_after_discovery_has_caught_up(shop):
    async def lagging(request, send):
        response = await send()
        if "/laggards/" in request.path:
            return response._replace(status=404, body=b"404 page not found\n")
        if request.path == "/apis":
            return response._replace(body=response.body.replace(b"aggard", b"ater"))
        return response

    define(shop.api, definition("Laggard"))
    owner = shop.owner()
    target = ref(f"{GROUP}/v1", "Laggard", "a", shop.home) | {"spec": {}}
    assert shop.reconcile(owner, copyhold.Group("all", [target], OPEN)).ready
    with intercepted(lagging), copyhold.connect(shop.kubeconfig) as manager:
        assert [item.reason for item in manager.reconcile(owner, []).items] == ["Unavailable"]
    assert shop.reconcile(owner).ready
    shop.api.get(target).expect(404)
