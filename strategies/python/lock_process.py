"""Serves lockbench's lock requests over stdin and stdout, with one line of JSON per message.

The protocol is described in docs/other-languages.md.
"""

import json
import os
import select
import sys
import threading


def send(message):
    sys.stdout.write(json.dumps(message) + '\n')
    sys.stdout.flush()


def serve(locks):
    """Calls the method of `locks` that a request names, such as `acquire`, and sends back what it returns."""
    threading.Thread(target=exit_with_client, daemon=True).start()
    for line in sys.stdin:
        request = json.loads(line)
        if request['do'] == 'start':
            send({})
            continue
        try:
            answer = getattr(locks, request.pop('do'))(**request)
        except Exception as error:
            answer = {'error': f'{type(error).__name__}: {error}'}
        send(answer)


def exit_with_client():
    """Exits when the parent process ends. Otherwise, a pending request could take the lock for a dead client."""
    poll = select.poll()
    # Without event flags, `poll` returns only when the other end of the pipe is closed.
    poll.register(sys.stdin, 0)
    poll.poll()
    os._exit(1)


class NoLock:
    def acquire(self, key, ttlMs, waitMs):
        return {'lock': True}


# Run as a script, this file grants every request without locking. lockbench uses it to measure the protocol overhead.
if __name__ == '__main__':
    serve(NoLock())
