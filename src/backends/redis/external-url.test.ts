import { describe, expect, test } from 'vitest';
import { parseEndpoints } from './external-url.js';

function endpointsOf(text: string): unknown {
  return parseEndpoints(text, {});
}

function problemsOf(text: string, auth = {}): readonly string[] {
  const parsed = parseEndpoints(text, auth);
  return 'problems' in parsed ? parsed.problems : [];
}

describe('--redis', () => {
  test('takes host:port, redis:// and rediss://, in the order given', () => {
    expect(endpointsOf('a:7001, redis://b.example:7002,rediss://10.0.0.3:7003')).toEqual({
      endpoints: [
        { host: 'a', port: 7001, tls: false },
        { host: 'b.example', port: 7002, tls: false },
        { host: '10.0.0.3', port: 7003, tls: true },
      ],
    });
  });

  test('uses port 6379 and database 0 by default', () => {
    const expected = { host: 'cache', port: 6379, tls: false };
    for (const text of ['cache', 'redis://cache', 'redis://cache/', 'redis://cache:6379/0']) {
      expect(endpointsOf(text)).toEqual({ endpoints: [expected] });
    }
  });

  test('accepts IPv6 addresses only in brackets', () => {
    expect(endpointsOf('[::1]:7001,rediss://[fe80::1]')).toEqual({
      endpoints: [
        { host: '::1', port: 7001, tls: false },
        { host: 'fe80::1', port: 6379, tls: true },
      ],
    });
    expect(problemsOf('::1')).toEqual(['--redis: write the IPv6 address in brackets: [::1]:6379']);
  });

  test('adds the user name and password to every endpoint', () => {
    expect(parseEndpoints('a,b', { username: 'bench', password: 's3cret' })).toEqual({
      endpoints: [
        { host: 'a', port: 6379, tls: false, username: 'bench', password: 's3cret' },
        { host: 'b', port: 6379, tls: false, username: 'bench', password: 's3cret' },
      ],
    });
  });

  test.each([
    'redis://:s3cret@a:1',
    'redis://bench:s3cret@a:1',
    'a:1,bench:s3cret@b:2',
    'redis://:s3c,ret@a',
    's3cret@a',
  ])('refuses a password without repeating it (%#)', (text) => {
    const problems = problemsOf(text);
    expect(problems).toHaveLength(1);
    expect(problems[0]).toMatch(/other users of this machine could see.*LOCKBENCH_REDIS_PASSWORD.*--redis-auth-file/);
    expect(problems[0]).not.toMatch(/s3c/);
  });

  test.each([
    ['', /address in the list is empty/],
    ['a:1,,b:2', /address in the list is empty/],
    ['a:0', /the port in "a:0" is not a number from 1 to 65535/],
    ['a:65536', /the port in "a:65536"/],
    ['a:x', /the port in "a:x"/],
    ['a:', /the port in "a:"/],
    [':7001', /host name in ":7001" is missing/],
    ['[zz]:1', /host name in .* is missing or invalid/],
    ['a b:1', /host name in .* is missing or invalid/],
    ['http://a:1', /must begin with redis:.*, not with http:/],
    ['redis://a:1/two', /number of a database/],
    ['redis://a:1?x=y', /Remove the question mark/],
  ])('refuses %j', (text, expected) => {
    expect(problemsOf(text)[0]).toMatch(expected);
  });

  test('reports all problems together', () => {
    expect(problemsOf('a:0,b:1,http://c', { username: 'bench' })).toHaveLength(3);
  });
});
