"""`python -m bench.probe PORT` requests /healthz until it gets input, and prints the seconds of the slowest response.

It is a separate process, so that the benchmark's own pauses do not count.
"""

import http.client
import select
import sys
from time import perf_counter

if __name__ == "__main__":
    connection, longest = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1])), 0.0
    while not select.select([sys.stdin], [], [], 0.01)[0]:
        started = perf_counter()
        connection.request("GET", "/healthz")
        connection.getresponse().read()
        longest = max(longest, perf_counter() - started)
    print(longest)
