/**
 * Parses the option `--postgres`: postgres://user:password@host:port/database?sslmode=require, or only host:port. Error
 * messages must not repeat the value of the option, because it may contain a password.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { atAfterHostText, hasAtAfterHost } from '../../base/address-text.js';
import { ownVariable } from '../../base/own-variable.js';
import { sslModes, type NodeEndpoint } from '../../servers/endpoint.js';

const defaultPort = 5432;
const form = 'expected postgres://user@host:port/database';
const plainModes: readonly string[] = ['disable', 'allow', 'prefer'];

type Variables = Readonly<Record<string, string | undefined>>;
export type ReadPostgres = { readonly endpoints: readonly NodeEndpoint[] } | { readonly problem: string };

/** Parses an address. Variables such as PGUSER and PGSSLMODE in `env` give the parts that `text` leaves out. */
export function readPostgresUrl(text: string, env: Variables): ReadPostgres {
  if (hasAtAfterHost(text)) return { problem: `${atAfterHostText}. Or set the password in PGPASSWORD` };
  const url = URL.parse(/^[a-z]+:\/\//i.test(text) ? text : `postgres://${text}`);
  if (url === null || url.hostname === '') return { problem: `the address contains no host name; ${form}` };
  if (url.protocol !== 'postgres:' && url.protocol !== 'postgresql:')
    return { problem: `the address begins with ${url.protocol}//; ${form}` };
  const others = [...url.searchParams.keys()].filter((name) => name !== 'sslmode' && name !== 'sslrootcert');
  if (others.length > 0)
    return {
      problem: `remove ${others.join(', ')} from the address, because lockbench supports only the parameters sslmode and sslrootcert`,
    };
  const tls = tlsOf(url.searchParams, env);
  if ('problem' in tls) return tls;
  const parts = [url.pathname.replace(/^\//, ''), url.username, url.password];
  if (!parts.every(isDecodable))
    return {
      problem: 'the address contains a % that is not valid URL encoding. For a literal %, write %25',
    };
  const [database, ownName, ownPassword] = parts.map((part) => (part === '' ? undefined : decodeURIComponent(part)));
  const username = ownName ?? ownVariable('PGUSER', env);
  const password = ownPassword ?? ownVariable('PGPASSWORD', env);
  return {
    endpoints: [
      {
        host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
        port: url.port === '' ? defaultPort : Number(url.port),
        ...tls,
        ...(username === undefined ? {} : { username }),
        ...(password === undefined ? {} : { password }),
        ...(database === undefined ? {} : { database }),
      },
    ],
  };
}

function tlsOf(
  parameters: URLSearchParams,
  env: Variables,
): Pick<NodeEndpoint, 'tls' | 'sslMode' | 'sslRootCert'> | { problem: string } {
  const rootCert = parameters.get('sslrootcert') ?? ownVariable('PGSSLROOTCERT', env) ?? '';
  // As in psql, `system` names the authorities that the machine trusts, and makes `verify-full` the default.
  const modeText =
    parameters.get('sslmode') ?? ownVariable('PGSSLMODE', env) ?? (rootCert === 'system' ? 'verify-full' : 'prefer');
  const modeSource = parameters.has('sslmode') ? 'sslmode' : 'the environment variable PGSSLMODE';
  const sslMode = sslModes.find((one) => one === modeText);
  if (sslMode === undefined)
    return { problem: `${modeSource} is ${JSON.stringify(modeText)}, but must be one of ${sslModes.join(', ')}` };
  const tls = !plainModes.includes(sslMode);
  if (!tls || sslMode === 'no-verify' || rootCert === '' || rootCert === 'system') return { tls, sslMode };
  if (!existsSync(rootCert)) return { problem: `sslrootcert or PGSSLROOTCERT names ${rootCert}, which does not exist` };
  // As in psql, naming an authority makes `require` check it.
  return { tls, sslMode: sslMode === 'require' ? 'verify-ca' : sslMode, sslRootCert: resolve(rootCert) };
}

function isDecodable(part: string): boolean {
  try {
    decodeURIComponent(part);
    return true;
  } catch {
    return false;
  }
}
