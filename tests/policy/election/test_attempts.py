"""When failed Lease requests make a replica unhealthy."""

from copyhold.policy.election.attempts import Attempts

LEASE = 35.0


def test_a_failure_counts_at_once_only_before_the_first_success() -> None:
    """After that, a failure counts once it has lasted for a Lease duration."""
    assert Attempts(0).failing(1, LEASE) == []
    assert Attempts(0).failed("a", "403", 1, LEASE).failing(1, LEASE) == ["no Lease has been written for 1 s: 403"]
    later = Attempts(0).succeeded("a", 0).failed("a", "403", 1, LEASE)
    assert (bool(later.failing(35, LEASE)), bool(later.failing(36, LEASE))) == (False, True)


def test_one_refused_lease_counts_until_it_is_written_or_no_longer_tried() -> None:
    """A ResourceQuota may admit the member Lease and refuse a shard."""
    attempts = Attempts(0)
    for now in (0, 20, 40):
        attempts = attempts.failed("shard", "quota", now, LEASE).succeeded("member", now)
    assert attempts.failing(40, LEASE) == ["the Lease shard cannot be written: quota"]
    assert attempts.succeeded("shard", 41).failing(41, LEASE) == []
    assert attempts.succeeded("member", 80).failing(80, LEASE) == []
