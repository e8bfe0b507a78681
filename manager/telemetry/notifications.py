"""The metrics of outgoing webhooks. The label `receiver` is the name of a Secret, never a URL."""

from prometheus_client import CollectorRegistry, Counter, Gauge


class NotificationMetrics:
    """All replicas report the counter. Only the replica that sends the notifications reports the gauges."""

    def __init__(self, registry: CollectorRegistry) -> None:
        def gauge(name: str, text: str) -> Gauge:
            return Gauge(name, text, ["receiver"], registry=registry)

        self._results = Counter(
            "copyhold_notifications", "Attempts to store or send a message, by result", ["receiver", "result"], registry=registry
        )
        self._pending = gauge("copyhold_notifications_pending", "Messages in the outbox that wait for delivery")
        self._rejected = gauge("copyhold_notifications_rejected", "Messages in the outbox that the receiver has rejected")
        self._delay = gauge("copyhold_notification_delay_seconds", "Age of the oldest message that waits for delivery")
        self._valid = gauge("copyhold_notification_secret_valid", "1 if the receiver's Secret exists and is valid, otherwise 0")

    def count(self, receiver: str, result: str, amount: int = 1) -> None:
        """Count an attempt. An amount of 0 creates the series, so that Prometheus sees its first increase."""
        self._results.labels(receiver, str(result)).inc(amount)

    def outbox(self, receiver: str, *, pending: int, rejected: int, delay: float) -> None:
        """Report the content of an outbox."""
        self._pending.labels(receiver).set(pending)
        self._rejected.labels(receiver).set(rejected)
        self._delay.labels(receiver).set(delay)

    def configured(self, receiver: str, *, valid: bool) -> None:
        """Report whether the receiver's Secret can be used."""
        self._valid.labels(receiver).set(valid)

    def forget(self, receiver: str) -> None:
        """Remove the gauges, because another replica sends."""
        for gauge in (self._pending, self._rejected, self._delay, self._valid):
            gauge.remove(receiver)
