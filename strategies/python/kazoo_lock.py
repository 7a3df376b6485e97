"""The lock `kazoo.recipe.lock.Lock` of the Python package kazoo."""

import os
import threading
import time
from urllib.parse import quote

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException, LockTimeout, NoNodeError
from lock_process import send, serve

# Heartbeats try to delete this missing node. Such a write changes nothing, but needs a majority of the servers.
MISSING_NODE = '/lockbench-missing-node/heartbeat'


class Locks:
    def __init__(self):
        self.client = None
        self.timeout = 0
        self.lock = None
        self.session = None
        self.session_ends = 0
        self.last_heartbeat = 0
        # Mutex that keeps the heartbeat thread from reporting an old session's end for a lock of a new session.
        self.reporting = threading.Lock()

    def acquire(self, key, ttlMs, waitMs):
        if self.client is None:
            self.connect(ttlMs / 1000)
        self.lock = self.client.Lock('/' + quote(key, safe=''))
        try:
            if not self.lock.acquire(timeout=waitMs / 1000):
                return {'busy': True}
        except LockTimeout:
            return {'busy': True}
        with self.reporting:
            self.session = self.client.client_id
        # If the session was interrupted during the wait, the next heartbeats show whether it is still open.
        node = f'{self.lock.path}/{self.lock.node}'
        while self.session_ends < time.time() + self.timeout / 4 and self.client.exists(node):
            time.sleep(self.timeout / 20)
        return {'lock': True, 'expiresAt': self.session_ends * 1000}

    def release(self, key, lock):
        return {} if self.lock.release() else {'lost': True}

    def connect(self, timeout):
        self.timeout = timeout
        self.client = KazooClient(os.environ['LOCKBENCH_URLS'].replace(' ', ','), timeout=timeout)
        self.client.add_listener(self.report_end)
        self.last_heartbeat = time.time()
        self.client.start()
        self.keep_session()
        threading.Thread(target=self.report_session, daemon=True).start()

    def keep_session(self, wait=None):
        """Sends a heartbeat, and calculates until when the session is certainly open.

        The answer proves only that the leader knows of the previous heartbeat. zookeeper-heartbeat.ts explains why.
        """
        sent = time.time()
        try:
            self.client.delete_async(MISSING_NODE).get(timeout=wait)
        except NoNodeError:
            self.session_ends = self.last_heartbeat + self.timeout
            self.last_heartbeat = sent

    def report_end(self, state):
        if state == KazooState.LOST:
            send({'renewedUntil': time.time() * 1000})

    def report_session(self):
        while True:
            time.sleep(self.timeout / 4)
            try:
                self.keep_session(self.timeout / 4)
            except (KazooException, self.client.handler.timeout_exception):
                pass
            with self.reporting:
                session = self.client.client_id
                # While disconnected, `client_id` is None and the lock stays valid until `session_ends`. A different ID
                # means that the session has expired and was replaced, so the lock is lost.
                is_lost = session is not None and session != self.session
                send({'renewedUntil': (time.time() if is_lost else self.session_ends) * 1000})


serve(Locks())
