import type { Backend } from '../shared/backend.js';
import { clientLimits } from './connection-limits.js';
import { readPostgresUrl } from './postgres-url.js';

export default {
  product: 'PostgreSQL',
  addressHelp:
    'address of your own PostgreSQL server, such as postgres://user@host:5432/database. Set the password with the environment variable PGPASSWORD',
  variableNames: /POSTGRES|(^|_)PG/i,
  generalVariableNames: /DATABASE|(^|_)DB_(URL|URI|DSN|HOST|CONNECTION)/i,
  ownLockTopologies: ['single', 'replicated'],
  clientLimits,
  url({ tls, username = 'postgres', password, database = 'postgres', sslMode = 'require', sslRootCert }, hostAndPort) {
    const login = `${encodeURIComponent(username)}${password === undefined ? '' : `:${encodeURIComponent(password)}`}`;
    const authority = sslRootCert === undefined ? '' : `&sslrootcert=${encodeURIComponent(sslRootCert)}`;
    return `postgres://${login}@${hostAndPort}/${encodeURIComponent(database)}${tls ? `?sslmode=${sslMode}${authority}` : ''}`;
  },
  parseAddresses: (text) => readPostgresUrl(text, process.env),
  servers: async () => (await import('./postgres-servers.js')).postgresServers,
  client: async () => (await import('./postgres-pool.js')).openPostgresClient,
  installation: async () => (await import('./apt-postgres.js')).postgresInstallation,
} satisfies Backend<'postgres'>;
