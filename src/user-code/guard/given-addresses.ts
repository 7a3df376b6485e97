/**
 * Finds the addresses of databases in the arguments and variables of a program. The rules for PostgreSQL's clients
 * follow its documentation, "Database Connection Control Functions".
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { unescape } from 'node:querystring';
import { parseEnv } from 'node:util';
import { addressOf } from '../connections.js';
import type { Variables } from './shell-commands.js';

export interface GivenAddress {
  /** `host:port`, or a description such as "the default socket of PostgreSQL". Never has a password. */
  readonly address: string;
  /** The variables that hold the address. Empty if it is in an argument. */
  readonly variables: readonly string[];
  /** The file that sets these variables. Default: they are in the environment */
  readonly file?: string;
}

type Settings = Record<string, string | undefined>;

const urls =
  /\b(postgres(?:ql)?|rediss?|valkeys?|mysql|mariadb|mongodb|sqlserver|cockroachdb)(?:\+\w+)?:\/\/[^\s'"`]*/gi;
const largestFile = 1 << 20;

/** Parses a connection string of libpq: a URL, or pairs such as `host=db port=5432`. */
function settingsIn(text: string): Settings {
  const [, places, query = ''] = /^[\w+]+:\/\/(?:[^/]*@)?([^/?]*)[^?]*(?:\?(.*))?$/s.exec(text) ?? [];
  if (places === undefined)
    return Object.fromEntries(
      [...text.matchAll(/(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|(\S*))/g)].map(([, name, a, b]) => [name!, a ?? b]),
    );
  const parts = places.split(',').map((place) => /^(.*?)(?::(\d*))?$/s.exec(place)!);
  const [host, port] = [1, 2].map((at) => parts.map((part) => unescape(part[at] ?? '')).join());
  return { ...(host && { host }), ...(port && { port }), ...Object.fromEntries(new URLSearchParams(query)) };
}

/** Returns the servers that libpq tries for a connection string. `options` has the values of `--host` and `--port`. */
export function libpqAddresses(text: string, env: Variables, options: Settings = {}): readonly string[] {
  const defaults = { host: env['PGHOST'], hostaddr: env['PGHOSTADDR'], port: env['PGPORT'], service: env['PGSERVICE'] };
  const { host = '', hostaddr, port = '', service } = { ...defaults, ...options, ...settingsIn(text) };
  if (service) return [`the service ${service}`];
  const ports = port.split(',');
  return (hostaddr || host).split(',').map((one, at) => {
    if (one === '') return 'the default socket of PostgreSQL';
    return addressOf({ host: one, port: Number((ports[at] ?? ports[0]) || 5432) });
  });
}

/** Returns the servers of all connection strings in a text. */
export function addressesIn(text: string): readonly string[] {
  const pairs = /(^|[\s;=])(host|hostaddr|server)=/i.test(text) && /(^|[\s;=])(dbname|database|user)=/i.test(text);
  const found = [...text.matchAll(urls)].flatMap(([url, scheme]) => {
    if (/^postgres/i.test(scheme!)) return libpqAddresses(url, {});
    const isRedis = /^(redis|valkey)/i.test(scheme!);
    const addresses = libpqAddresses(url, { PGHOST: 'localhost', PGPORT: isRedis ? '6379' : '0' });
    return addresses.map((one) => one.replace(/:0$/, ''));
  });
  if (found.length > 0 || !pairs) return found;
  const plain = text.toLowerCase().replace(/^-[\w-]+=|;/g, ' ');
  return libpqAddresses(plain.replace(/\bserver=/, 'host='), {});
}

export function addressesOfVariables(env: Variables): readonly GivenAddress[] {
  return Object.entries(env).flatMap(([name, value]): readonly GivenAddress[] => {
    // Package managers copy the text of a script into their variables.
    if (!value || name.startsWith('npm_')) return [];
    const [, prefix] =
      /^((?:.*_)?(?:PG|POSTGRES|POSTGRESQL|DATABASE|DB|REDIS)(?:_\w*)?)HOST(?:NAME|ADDR)?$/.exec(name) ?? [];
    if (name === 'PGSERVICE') return [{ address: `the service ${value}`, variables: [name] }];
    if (prefix === undefined || value.includes('://'))
      return addressesIn(value).map((address) => ({ address, variables: [name] }));
    const port = env[`${prefix}PORT`] || (prefix.includes('REDIS') ? '6379' : '5432');
    const [address] = libpqAddresses(`tcp://${value.replaceAll('/', '%2F')}`, { PGPORT: port });
    return [{ address: address!, variables: [name, `${prefix}PORT`] }];
  });
}

/** Returns the text of a file of up to 1 MB. Empty if there is no such file. */
export function smallText(path: string): string {
  try {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= largestFile ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}

/** Node takes an indented comment for a variable, and does not end a line at a lone CR. */
export const variablesInFile = (path: string): Variables =>
  parseEnv(
    smallText(path)
      .replace(/\r\n?/g, '\n')
      .replace(/^[ \t]+(?=#)/gm, ''),
  );

/** Returns the files of variables that tools load by themselves. Templates such as `.env.example` are not among them. */
export function envFilesIn(folder: string): readonly string[] {
  return [folder, join(folder, 'prisma')].flatMap((one) =>
    statSync(one, { throwIfNoEntry: false })?.isDirectory() === true
      ? readdirSync(one).flatMap((name) => (/^\.env(\.development)?(\.local)?$/.test(name) ? join(one, name) : []))
      : [],
  );
}

/** The clients of PostgreSQL, each with its short options that take a value. */
const postgresClients: Readonly<Record<string, string>> = {
  psql: 'cdfFhLopPRTUv',
  pg_restore: 'dfFhIjLnNpPStTU',
  pg_dump: 'deEfFhjnNpStTUZ',
  pg_dumpall: 'dEfhlpSU',
  pg_isready: 'dhptU',
  pgbench: 'bcDfFhIjLMpPRstTU',
  createdb: 'DEhlOpSTU',
  dropdb: 'hpU',
  createuser: 'acghmpUv',
  dropuser: 'hpU',
  vacuumdb: 'dhjnNpPtU',
  reindexdb: 'dhijpStU',
};
const shortOptions: Settings = { host: 'h', port: 'p', dbname: 'd', 'maintenance-db': 'd', command: 'c', file: 'f' };

/** The programs whose arguments say exactly which server they use. */
export const databaseClients = [...Object.keys(postgresClients), 'redis-cli', 'valkey-cli'];

/** Returns the options as pairs of a letter and its value. An argument that is no option has an empty letter. */
function optionsIn(args: readonly string[], valued: string): readonly (readonly [string, string])[] {
  const [found, rest] = [[] as [string, string][], [...args]];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, long, inline] = /^--([\w-]{2,})(?:=(.*))?$/s.exec(word) ?? [];
    const [, short, joined] = new RegExp(`^-\\w*?([${valued}])(.*)$`, 's').exec(word) ?? [];
    const letter = short ?? shortOptions[Object.keys(shortOptions).find((name) => name.startsWith(long ?? '-')) ?? ''];
    if (letter !== undefined) found.push([letter, inline ?? (joined || (rest.shift() ?? ''))]);
    else if (!word.startsWith('-')) found.push(['', word]);
  }
  return found;
}

/** Returns the server in options such as `--host db --port 5432`, which many programs have. */
export function addressesOfOptions(args: readonly string[]): readonly string[] {
  const { h: host = 'localhost', p: port = '' } = Object.fromEntries(optionsIn(args, 'hp'));
  return /^\d+$/.test(port) ? [addressOf({ host, port: Number(port) })] : [];
}

/**
 * Returns the servers to which one of `databaseClients` connects.
 * @param read Returns the text of a file that an argument names.
 */
export function clientAddresses(
  name: string,
  args: readonly string[],
  env: Variables,
  read: (file: string) => string,
): readonly string[] {
  if (args.length === 1 && /^(--version|--help|-[V?])$/.test(args[0]!)) return [];
  if (args.some((word) => word.startsWith('--cluster'))) return ['the server of --cluster'];
  const options = optionsIn(args, postgresClients[name] ?? 'hpsuarind');
  const { h: host, p: port, s: socket, u: url } = Object.fromEntries(options);
  const valuesOf = (...letters: string[]): string[] =>
    options.flatMap(([one, value]) => (letters.includes(one) ? value : []));
  if (postgresClients[name] === undefined) {
    const plain = socket ?? addressOf({ host: host ?? 'localhost', port: Number(port ?? 6379) });
    return url === undefined ? [plain] : [...addressesIn(url), ...((socket ?? host ?? port) ? [plain] : [])];
  }
  if (name === 'pg_restore' && valuesOf('d').length === 0) return [];
  const given = { ...(host !== undefined && { host }), ...(port !== undefined && { port }) };
  // With --dbname, a further argument is the user or a file. The tools that create and drop take a name there.
  const databases = valuesOf('d').length > 0 || /^(create|drop)/.test(name) ? valuesOf('d') : valuesOf('');
  const strings = databases.filter((one) => /^postgres(ql)?:\/\/|(^|\s)(host|hostaddr|port|service)\s*=/.test(one));
  const first = (strings.length > 0 ? strings : ['']).flatMap((one) => libpqAddresses(one, env, given));
  // Unlike psql, the other tools let --host and --port win over a connection string in some versions.
  const forced = strings.flatMap((one) => libpqAddresses('', env, { ...settingsIn(one), ...given }));
  const scripts = name === 'psql' ? [...valuesOf('c'), ...valuesOf('f').map(read)] : [];
  return [...first, ...forced, ...scripts.flatMap((script) => reconnections(script, first[0]!))];
}

/** Returns the servers in the `\connect` commands of a script of psql. */
function reconnections(script: string, current: string): readonly string[] {
  const { host, port } = settingsIn(`tcp://${current}`);
  return [...script.matchAll(/^\s*\\c(?:onnect)? +(?:-reuse\S+ +)?(.*)/gm)].flatMap(([, text]) => {
    const [, , otherHost, otherPort] = text!.split(/\s+/).map((word) => (word === '-' ? '' : word));
    const plain = text!.trim().replace(/^(["'])(.*)\1$/, '$2');
    if (/=|:\/\//.test(plain)) return libpqAddresses(plain, {}, { host, port });
    return libpqAddresses('', {}, { host: otherHost || host, port: otherPort || port });
  });
}
