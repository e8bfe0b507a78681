"""Sets up the garbage collector for a program. The library leaves the collector of its host alone."""

import atexit
import gc


def tune_collector() -> None:
    """Collect less often, and not at the exit. The imports create many objects that stay, and each collection visits them."""
    gc.set_threshold(200_000, 1)
    atexit.register(gc.freeze)
