# "correct" holds. "setnx" (expiry in a second command), "nottl" (no expiry), "getdel" (GET, then DEL) and "del" (plain DEL) are mistakes.
import json, os, socket, sys, uuid
from urllib.parse import urlparse

kind = sys.argv[1]
url = urlparse(os.environ['LOCKBENCH_URLS'].split()[0])
stream = None
IF_MINE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(unpack(ARGV, 2))"


def call(*words):
    global stream
    stream = stream or socket.create_connection((url.hostname, url.port), timeout=1).makefile('rwb')
    parts = [str(word).encode() for word in words]
    stream.write(b'*%d\r\n' % len(parts) + b''.join(b'$%d\r\n%s\r\n' % (len(part), part) for part in parts))
    stream.flush()
    line = stream.readline().decode().strip()
    if line[:1] in ('', '-'):
        raise OSError(line or 'the connection has ended')
    if line[0] == '$':
        return None if line == '$-1' else stream.readline().decode().strip()
    return line != ':0'


def acquire(key, ttlMs, **_):
    token = uuid.uuid4().hex
    if kind in ('setnx', 'nottl'):
        ok = call('SETNX', key, token) and (kind == 'nottl' or call('PEXPIRE', key, ttlMs))
    else:
        ok = call('SET', key, token, 'NX', 'PX', ttlMs)
    return {'lock': token} if ok else {'busy': True}


def extend(key, lock, ttlMs, **_):
    return {} if call('EVAL', IF_MINE, 1, key, lock, 'PEXPIRE', key, ttlMs) else {'lost': True}


def release(key, lock, **_):
    if kind in ('del', 'getdel'):
        ok = (kind == 'del' or call('GET', key) == lock) and call('DEL', key)
    else:
        ok = call('EVAL', IF_MINE, 1, key, lock, 'DEL', key)
    return {} if ok else {'lost': True}


for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = {'acquire': acquire, 'extend': extend, 'release': release}[request['do']](**request)
    except OSError as error:
        stream, answer = None, {'error': str(error)}
    print(json.dumps(answer), flush=True)
