/**
 * Parses the option --redis. Error messages must not repeat a value that contains @ or ?, because such a value may
 * contain a password.
 */
import { isIPv6 } from 'node:net';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { statSync } from 'node:fs';
import { ownVariable } from '../../base/own-variable.js';
import { shellQuoted } from '../../base/shell-text.js';
import { readSmallFile, whyUnreadable } from '../../base/small-file.js';
import { passwordHint } from './server-errors.js';
import { LockbenchError } from '../../contract/index.js';
import { rememberPassword } from '../../base/passwords.js';

export interface RedisAuth {
  readonly username?: string;
  readonly password?: string;
}

export type ParsedEndpoints =
  { readonly endpoints: readonly NodeEndpoint[] } | { readonly problems: readonly string[] };

const defaultPort = 6379;
const highestPort = 65_535;
const form = /^(?:(?<scheme>[a-z]+):\/\/)?(?<host>\[[^\]]*\]|[^[\]:/?#]*)(?::(?<port>[^/?#]*))?(?<rest>[/?#].*)?$/i;
const hostName = /^[a-z0-9_]([a-z0-9_.-]*[a-z0-9_.])?$/i;

export function parseEndpoints(text: string, auth: RedisAuth): ParsedEndpoints {
  if (text.includes('@')) {
    return {
      problems: [
        '--redis must not contain a user name or password, because other users of this machine could see it. ' +
          'Remove the text before the @. ' +
          passwordHint,
      ],
    };
  }
  if (text.includes('?'))
    return {
      problems: [
        '--redis accepts only hosts and ports. Remove the question mark and the text after it. If the server ' +
          'needs a password, set LOCKBENCH_REDIS_PASSWORD',
      ],
    };
  const items = text.split(',').map((item) => parseItem(item.trim(), auth));
  const problems = items.flatMap((item) => (typeof item === 'string' ? [`--redis: ${item}`] : []));
  if (auth.username !== undefined && auth.password === undefined) {
    problems.push(
      'the Redis user name is set, but the password is missing. Set LOCKBENCH_REDIS_PASSWORD, or add the password to ' +
        'the file in --redis-auth-file',
    );
  }
  if (problems.length > 0) return { problems };
  return { endpoints: items.filter((item) => typeof item !== 'string') };
}

function parseItem(item: string, auth: RedisAuth): NodeEndpoint | string {
  if (item === '') return 'one address in the list is empty; expected host:port,host:port,...';
  if (isIPv6(item)) return `write the IPv6 address in brackets: [${item}]:${defaultPort}`;
  const parts = form.exec(item)?.groups;
  if (parts === undefined)
    return `${JSON.stringify(item)} is not a valid address; expected host:port, redis://host:port or rediss://host:port`;
  const scheme = (parts['scheme'] ?? 'redis').toLowerCase();
  if (scheme !== 'redis' && scheme !== 'rediss')
    return `${item} must begin with redis:// (or with rediss:// for TLS), not with ${scheme}://`;
  const host = (parts['host'] ?? '').replace(/^\[(.*)\]$/, '$1');
  if (parts['host']?.startsWith('[') ? !isIPv6(host) : !hostName.test(host))
    return `the host name in ${JSON.stringify(item)} is missing or invalid`;
  const portText = parts['port'] ?? String(defaultPort);
  const port = /^\d+$/.test(portText) ? Number(portText) : NaN;
  if (!(port >= 1 && port <= highestPort))
    return `the port in ${JSON.stringify(item)} is not a number from 1 to ${highestPort}`;
  const rest = parts['rest'] ?? '';
  if (!/^(\/\d{0,9}\/?)?$/.test(rest))
    return `remove ${rest} from ${item}. Only the number of a database can follow the port, such as /3`;
  const database = Number(rest.replaceAll('/', ''));
  return { host, port, tls: scheme === 'rediss', ...auth, ...(database > 0 && { database: String(database) }) };
}

export interface ReadAuth {
  readonly auth: RedisAuth;
  readonly warnings: readonly string[];
}

const othersMayRead = 0o044;

/** Reads the user name and password for Redis from `file`. If `file` is null, reads them from environment variables. */
export function readRedisAuth(file: string | null, env: Readonly<Record<string, string | undefined>>): ReadAuth {
  const read = file === null ? { auth: authFromEnvironment(env), warnings: [] } : authFromFile(file);
  rememberPassword(read.auth.password);
  return read;
}

function authFromEnvironment(env: Readonly<Record<string, string | undefined>>): RedisAuth {
  return pairOf(ownVariable('LOCKBENCH_REDIS_USERNAME', env), ownVariable('LOCKBENCH_REDIS_PASSWORD', env));
}

/** Reads the lines `username=...` and `password=...`. Skips empty lines and comments that start with #. */
function authFromFile(file: string): ReadAuth {
  const found = new Map<string, string>();
  for (const [i, line] of textOf(file)
    .split(/\r\n?|\n/)
    .entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const [, name, value] = /^\s*(username|password)=(.+)$/.exec(line) ?? [];
    if (name === undefined || value === undefined || found.has(name)) {
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--redis-auth-file ${file}: line ${i + 1} is invalid`,
        'The file may contain only the lines username=... and password=..., each once. Do not write quotes, or ' +
          'spaces around the equals sign.',
      );
    }
    if (value !== value.trim() || /^(["']).*\1$/.test(value))
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--redis-auth-file ${file}: line ${i + 1} has blanks or quotes around the ${name}`,
        `Delete them. If they belong to the ${name}, set the environment variable LOCKBENCH_REDIS_${name.toUpperCase()} instead of using this file.`,
      );
    found.set(name, value);
  }
  const isReadableByOthers = (statSync(file).mode & othersMayRead) !== 0;
  const warning = `other users of this machine can read the password in ${file}. To prevent this, run: chmod 600 ${shellQuoted(file)}`;
  return { auth: pairOf(found.get('username'), found.get('password')), warnings: isReadableByOthers ? [warning] : [] };
}

function textOf(file: string): string {
  try {
    return readSmallFile(file);
  } catch (error) {
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--redis-auth-file ${file} cannot be read: ${whyUnreadable(error)}`,
      'It must be a text file with the line password=... If the server needs a user name, add the line username=...',
    );
  }
}

function pairOf(username: string | undefined, password: string | undefined): RedisAuth {
  return {
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
  };
}
