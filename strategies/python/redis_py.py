"""The lock `redis.lock.Lock` of the Python package redis-py."""

import os
import sys
import time

import redis
from lock_process import serve


# Timeout for one answer, in seconds. lockbench uses the same timeout for its own locks.
timeout = 0.5


def connect():
    url = os.environ['LOCKBENCH_URLS'].split()[0]
    if '--cluster' in sys.argv:
        return redis.RedisCluster.from_url(url, socket_timeout=timeout)
    if not os.environ.get('LOCKBENCH_SENTINELS'):
        return redis.Redis.from_url(url, socket_timeout=timeout)
    addresses = [one.rsplit(':', 1) for one in os.environ['LOCKBENCH_SENTINELS'].split(',')]
    parts = redis.connection.parse_url(url)
    settings = {'socket_timeout': timeout, 'username': parts.get('username'), 'password': parts.get('password')}
    settings['ssl'] = url.startswith('rediss:')
    sentinels = redis.Sentinel([(host, int(port)) for host, port in addresses], sentinel_kwargs=settings)
    return sentinels.master_for(os.environ['LOCKBENCH_MASTER_NAME'], **settings)


class Locks:
    def __init__(self):
        self.client = connect()
        self.lock = None

    def acquire(self, key, ttlMs, waitMs):
        # Does not wait here, because lockbench repeats the call with the same delays as for all other locks.
        self.lock = self.client.lock(key, timeout=ttlMs / 1000, blocking=False)
        expires_at = time.time() * 1000 + ttlMs
        return {'lock': True, 'expiresAt': expires_at} if self.lock.acquire() else {'busy': True}

    def extend(self, key, lock, ttlMs):
        try:
            self.lock.extend(ttlMs / 1000, replace_ttl=True)
            return {}
        except redis.exceptions.LockError:
            return {'lost': True}

    def release(self, key, lock):
        try:
            self.lock.release()
            return {}
        except redis.exceptions.LockError:
            return {'lost': True}


serve(Locks())
