/** Gives the addresses of the servers to a user's lock in environment variables such as `REDIS_URL`. */
import type { LockServers, Topology } from '../contract/index.js';
import { withDotenv } from './dotenv.js';

/** Standard environment variables of PostgreSQL clients. If the user asks for one, lockbench sets all five. */
const postgresVariables = ['PGHOST', 'PGPORT', 'PGUSER', 'PGPASSWORD', 'PGDATABASE'];

type Part = (url: string) => string;

/** Parses a server address. Adds a scheme if there is none, as in ZooKeeper addresses. */
const parsed = (url: string): URL => new URL(url.includes('://') ? url : `tcp://${url}`);
const whole: Part = (url) => url;
const host: Part = (url) => parsed(url).hostname.replace(/^\[|\]$/g, '');
const port: Part = (url) => parsed(url).port;

export function placeOfUrl(url: string): { readonly host: string; readonly port: number } {
  return { host: host(url), port: Number(port(url)) };
}

type Endings = readonly (readonly [ending: RegExp, part: Part])[];

/** The end of a variable name selects a part of the server URL. For example, `REDIS_HOST` gets only the host. */
const placeParts: Endings = [
  [/HOST(NAME)?$/i, host],
  [/PORT$/i, port],
];
const loginParts: Endings = [
  [/USER(_?NAME)?$/i, (url) => decodeURIComponent(parsed(url).username)],
  [/(PASSWORD|PASS|PWD)$/i, (url) => decodeURIComponent(parsed(url).password)],
];
const redisSettings: Endings = [
  ...loginParts,
  [/(DATABASE|DB)(_?(INDEX|NUMBER|NUM))?$/i, (url) => parsed(url).pathname.slice(1) || '0'],
];
const postgresParts: Endings = [
  ...placeParts,
  ...loginParts,
  [/(DATABASE|DB|NAME)$/i, (url) => decodeURIComponent(parsed(url).pathname.slice(1))],
  [/SSL_?MODE$/i, (url) => parsed(url).searchParams.get('sslmode') ?? 'disable'],
];

type SentinelPart = (servers: LockServers) => string | undefined;

const sentinelParts: readonly (readonly [ending: RegExp, part: SentinelPart])[] = [
  [
    /SENTINEL(S|S?_?(HOSTS|NODES|ADDRS|ADDRESSES))$/i,
    ({ sentinels }) => sentinels?.map((one) => `${one.host}:${one.port}`).join(),
  ],
  [/SENTINEL_?HOST$/i, ({ sentinels }) => sentinels?.[0].host],
  [/SENTINEL_?PORT$/i, ({ sentinels }) => sentinels?.[0].port.toString()],
  [/(MASTER_?NAME|SENTINEL_?(NAME|MASTER))$/i, ({ masterName }) => masterName],
];

export function isSentinelVariable(name: string): boolean {
  return sentinelParts.some(([ending]) => ending.test(name));
}

/** Returns whether the name of a variable, such as `REDIS_URLS`, asks for a list of servers. */
export function isListVariable(name: string): boolean {
  return /(URLS|HOSTS|NODES)$/i.test(name) && !isSentinelVariable(name);
}

/** Returns the values of the environment variables that pass the servers to a user's lock. */
export function serverVariables(
  given: readonly string[],
  topology: Pick<Topology, 'kind'>,
  servers: LockServers,
): Readonly<Record<string, string>> {
  const ofSentinels: Record<string, string> = {};
  for (const name of given) {
    const part = sentinelParts.find(([ending]) => ending.test(name))?.[1];
    // Without sentinels, an empty value hides the sentinels that the user's own environment may name.
    if (part !== undefined) ofSentinels[name] = part(servers) ?? '';
  }
  return { ...addressVariables(given, topology, servers.urls), ...ofSentinels };
}

/**
 * Returns the variables for the servers that store the locks. If there are as many variables as servers,
 * each variable gets one address. Otherwise, each gets all addresses, separated by commas. Next to a list such as
 * `REDIS_URLS`, a name such as `REDIS_URL` gets the first address.
 * Replicas are left out, because an application connects to the primary.
 */
function addressVariables(
  given: readonly string[],
  { kind }: Pick<Topology, 'kind'>,
  urls: readonly string[],
): Readonly<Record<string, string>> {
  const used = kind === 'replicated' || kind === 'sentinel' ? urls.slice(0, 1) : urls;
  const isPostgres = urls[0]?.startsWith('postgres:') === true;
  const partFor = (name: string): Part =>
    (isPostgres ? postgresParts : placeParts).find(([ending]) => ending.test(name))?.[1] ?? whole;
  const hasAll = isPostgres && given.some((name) => postgresVariables.includes(name));
  // A client inherits PGSSLMODE from the shell or `--dotenv`, and would ask even a temporary server for TLS.
  const hasSslMode = hasAll || (isPostgres && withDotenv()['PGSSLMODE'] !== undefined);
  const names = [...new Set([...given, ...(hasAll ? postgresVariables : []), ...(hasSslMode ? ['PGSSLMODE'] : [])])];
  const settingFor = (name: string): Part | undefined => redisSettings.find(([ending]) => ending.test(name))?.[1];
  // A name such as LOCK_DB gets the address if no other variable does.
  const hasSettings = urls[0]?.startsWith('redis') === true && names.some((name) => settingFor(name) === undefined);
  const isSetting = (name: string): boolean => hasSettings && settingFor(name) !== undefined;
  return Object.fromEntries(
    names.map((name) => {
      if (isSetting(name)) return [name, settingFor(name)!(used[0]!)];
      const part = partFor(name);
      const similar = names.filter(
        (other) => !isSetting(other) && !isSentinelVariable(other) && partFor(other) === part,
      );
      const values = used.map(part);
      if (isListVariable(name)) return [name, values.join(',')];
      if (/URL$/i.test(name) && names.some(isListVariable)) return [name, values[0]!];
      return [name, similar.length === used.length ? values[similar.indexOf(name)]! : values.join(',')];
    }),
  );
}
