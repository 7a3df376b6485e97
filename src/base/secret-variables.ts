/** Finds the secrets in environment variables. Masking an ordinary value, such as a lock name, would garble the output. */
import { unescape } from 'node:querystring';
import { hasAtAfterHost } from './address-text.js';

const secretName = /PASS|SECRET|TOKEN|AUTH$|API_?KEY/i;
/** Matches names such as STRIPE_KEY, whose value is a secret unless it looks ordinary. */
const likelyName = /(^|_)(KEYS?|DSN|CREDENTIALS?|CREDS|AUTHORIZATION|WEBHOOKS?|SALT|COOKIE|PAT)(_|$)|_PWD?$|[A-Z]KEY$/i;
/** Matches the other meanings of "key", and the names of settings about a key. */
const ordinaryName =
  /(^|_)(LOCK|CACHE|PARTITION|SORT|PRIMARY|ROUTING|IDEMPOTENCY|PUBLIC)_KEYS?$|_(PREFIX|NAME|PATH|FILE|DIR|DOMAIN)$/i;
const path = /^(~|\.{0,2})\/[\w./-]*$/;
/** Matches the key of a lock or a cache, such as `orders` or `job:nightly`, and a number of keys. */
const keyName = /^([a-z_-]{1,12}|[a-z_-]+:[a-z:_-]*|\d{1,9})$/;
/** A shorter value, such as `1` or `true`, also occurs inside harmless words. */
export const shortestSecret = 6;
/** A shorter user name or path in an HTTP address is ordinary, such as `admin` or `/v1/events`. */
const shortestToken = 16;

/** Returns whether a value has a long run of random letters and digits. A commit hash has no capitals, so it has none. */
function looksGenerated(value: string): boolean {
  if (!/^[\w+/=.-]+$/.test(value)) return false;
  const runs = value.match(/[A-Za-z\d]{20,}/g) ?? [];
  return runs.some((run) => /[a-z]/.test(run) && /[A-Z]/.test(run) && /\d[A-Za-z]+\d/.test(run));
}

/** Returns the secret parts of an address. Its host stays readable, because messages about connections name it. */
function secretsOfUrl(url: URL, isLikely: boolean): string[] {
  const parameters = [...url.searchParams].filter(([name]) => /pass|secret|token|key$|^sig/i.test(name));
  // A Sentry DSN has its key in place of the user name, and a webhook has it in the path.
  const isHttp = url.protocol.startsWith('http');
  const user = isHttp && (isLikely || url.username.length >= shortestToken) ? [url.username] : [];
  const inPath = isHttp && isLikely && url.pathname.length > shortestToken ? [url.pathname.slice(1)] : [];
  return [...parameters.map(([, value]) => value), ...user, ...inPath];
}

/** Returns the `host:port` that a client takes from a database's address with an `@` after its host. It is a part of the login. */
function falseHostOf(value: string, { protocol, hostname, port }: URL): string[] {
  const usualPort = /^(redis|valkey)/.test(protocol) ? 6379 : 5432;
  return hasAtAfterHost(value) && !protocol.startsWith('http')
    ? [`${hostname.toLowerCase()}:${port || usualPort}`]
    : [];
}

const isLikelyName = (name: string): boolean => likelyName.test(name) && !ordinaryName.test(name);

/** Returns whether a name alone suggests a secret, such as `REDIS_PASSWORD` or `STRIPE_KEY`. */
export const isSecretName = (name: string): boolean => secretName.test(name) || isLikelyName(name);

function secretsOf(name: string, value: string): string[] {
  const isLikely = isLikelyName(name);
  const url = value.includes('://') ? URL.parse(value) : null;
  const ofUrl = url === null ? [] : [...secretsOfUrl(url, isLikely), ...falseHostOf(value, url)];
  const [, password] = /\/\/[^\s/:@]*:(\S+)@/.exec(value) ?? [];
  if (password !== undefined) return [password, unescape(password), ...ofUrl];
  if (secretName.test(name)) return [value, ...ofUrl];
  if (url !== null) return ofUrl;
  if (path.test(value)) return isLikely && looksGenerated(value) ? [value] : [];
  const isKeyName = /KEY/i.test(name) && keyName.test(value);
  return (isLikely && !isKeyName) || looksGenerated(value) ? [value] : [];
}

export function secretsIn(env: NodeJS.ProcessEnv): readonly string[] {
  const secrets = Object.entries(env).flatMap(([name, value = '']) => secretsOf(name, value));
  return secrets.filter(({ length }) => length >= shortestSecret);
}

const shortestPrivate = 8;
const duration = /^\d+(\.\d+)? ?(ms|s|m|h|d|min|(milli)?seconds?|minutes?|hours?|days?)$/i;
const nameOfDuration = /(^|_)(MS|TTL|TIMEOUT|INTERVAL|DELAY|DURATION|SECONDS|SECS?|MILLIS)(_|$)/i;
/** Matches the addresses and names that lockbench gives its own servers. */
const ownName = /^((\w+:\/\/)?(localhost|127\.0\.0\.1)(:\d+)?(\/\d*)?|lockbench|postgres|zookeeper)$/;

/** Returns whether a value of `--dotenv` must not appear in errors and output, whatever its name suggests. */
export function mayBePrivate(name: string, value: string): boolean {
  const isDuration = duration.test(value) || (/^\d+$/.test(value) && nameOfDuration.test(name));
  return value.length >= shortestPrivate && !isDuration && !ownName.test(value);
}
