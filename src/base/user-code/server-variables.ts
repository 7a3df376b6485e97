/** Gives the addresses of the servers to a user's lock in environment variables such as `REDIS_URL`. */
import type { Topology } from '../../contract/index.js';

/** The variables that PostgreSQL's own clients read. An app that uses one of them needs all. */
const postgresVariables = ['PGHOST', 'PGPORT', 'PGUSER', 'PGPASSWORD', 'PGDATABASE'];

type Part = (url: string) => string;

/** The address of a ZooKeeper server has no scheme. */
const parsed = (url: string): URL => new URL(url.includes('://') ? url : `tcp://${url}`);
const whole: Part = (url) => url;
const host: Part = (url) => parsed(url).hostname.replace(/^\[|\]$/g, '');
const port: Part = (url) => parsed(url).port;

export function placeOfUrl(url: string): { readonly host: string; readonly port: number } {
  return { host: host(url), port: Number(port(url)) };
}

type Endings = readonly (readonly [ending: RegExp, part: Part])[];

/** The end of the name decides what a variable gets: `REDIS_HOST` gets a host. */
const placeParts: Endings = [
  [/HOST(NAME)?$/i, host],
  [/PORT$/i, port],
];
const postgresParts: Endings = [
  ...placeParts,
  [/USER(_?NAME)?$/i, (url) => decodeURIComponent(parsed(url).username)],
  [/(PASSWORD|PASS|PWD)$/i, (url) => decodeURIComponent(parsed(url).password)],
  [/(DATABASE|DB|NAME)$/i, (url) => decodeURIComponent(parsed(url).pathname.slice(1))],
  [/SSL_?MODE$/i, (url) => parsed(url).searchParams.get('sslmode') ?? 'disable'],
];

/**
 * Returns the value of each variable. If there are several servers, a variable gets the addresses of all of them,
 * separated by commas. If there are as many variables as servers, each variable gets one address. Replicas are left out,
 * because an app connects to the primary.
 */
export function serverVariables(
  given: readonly string[],
  { kind }: Pick<Topology, 'kind'>,
  urls: readonly string[],
): Readonly<Record<string, string>> {
  const used = kind === 'replicated' || kind === 'sentinel' ? urls.slice(0, 1) : urls;
  const isPostgres = urls[0]?.startsWith('postgres:') === true;
  const partFor = (name: string): Part =>
    (isPostgres ? postgresParts : placeParts).find(([ending]) => ending.test(name))?.[1] ?? whole;
  const hasAll = isPostgres && given.some((name) => postgresVariables.includes(name));
  const names = [...new Set([...given, ...(hasAll ? [...postgresVariables, 'PGSSLMODE'] : [])])];
  return Object.fromEntries(
    names.map((name) => {
      const part = partFor(name);
      const similar = names.filter((other) => partFor(other) === part);
      const values = used.map(part);
      return [name, similar.length === used.length ? values[similar.indexOf(name)]! : values.join(',')];
    }),
  );
}
