"""The rules of the shared console."""

import pytest

from copyhold.policy.sign_in import account_prompt, displaced, error_description, local_path


@pytest.mark.parametrize(
    "target",
    [
        "/",
        "/?list=mine&namespace=shop",
        "/permits/shop/alice.1-x?uid=0b1c",
        f"/permits/{'n' * 63}/{'p' * 253}?uid={'0' * 36}",
        "/request/shop/GlobalResourcePermitTemplate/edit",
        "/resources?q=a+b%2F%C3%A9",
    ],
)
def test_sign_in_returns_to_the_requested_page(target: str) -> None:
    assert local_path(target) == target


@pytest.mark.parametrize(
    "target",
    [
        "",
        "permits",
        "https://evil.example/permits",
        "//evil.example",
        "/\\evil.example",
        "/\t/evil.example",
        "/permits/..//evil.example",
        "/permits/%2E%2e/oidc/sign-in",
        "/permits\r\nSet-Cookie: a=b",
        "/permits/\n",
        "/permits/é",
        "javascript:alert(1)",
        "/oidc/callback?code=x",
        "/sign-out",
        "/permits/" + "x" * 600,
    ],
)
def test_any_other_return_address_leads_to_the_start_page(target: str) -> None:
    """A browser removes tabs and resolves dot segments before it follows an address."""
    assert local_path(target) == "/"


@pytest.mark.parametrize(
    ("users", "limit", "ended"),
    [
        ("", 1, []),
        ("bc", 3, []),
        ("bc", 2, [0]),
        ("bac", 3, [1]),
        ("baaaa", 9, []),
        ("baaaaa", 9, [1]),
        ("baaaaa", 6, [1]),
    ],
)
def test_a_new_session_displaces_its_users_own_first(users: str, limit: int, ended: list[int]) -> None:
    """Otherwise one user could end the sessions of all others."""
    assert displaced(users, "a", limit) == ended


@pytest.mark.parametrize(
    ("configuration", "prompt"),
    [
        ({}, "login"),
        ({"prompt_values_supported": ["none", "login"]}, "login"),
        ({"prompt_values_supported": ["login", "select_account"]}, "select_account"),
        ({"issuer": "https://accounts.google.com"}, "select_account"),
    ],
)
def test_the_prompt_is_one_that_the_provider_supports(configuration: dict, prompt: str) -> None:
    assert account_prompt(configuration) == prompt


@pytest.mark.parametrize(
    ("text", "shown"),
    [("expired\r\n\x1bsecret", "expired secret"), ("x" * 401, "x" * 400), ([], ""), ("got 23456789...", ""), ("got abc", "")],
)
def test_a_description_is_one_short_line_without_credentials(text: object, shown: str) -> None:
    assert error_description({"error_description": text}, ["", "0123456789", "abc"]) == shown
