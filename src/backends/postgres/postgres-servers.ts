import { ownVariable } from '../../base/own-variable.js';
import { randomBytes } from 'node:crypto';
import type { BackendServers } from '../../servers/backend-servers.js';
import { giveToServerUser } from '../../servers/server-user.js';
import { findPostgres, noPostgres, reachablePostgres } from './postgres-binary.js';
import { clientIds, postgresAdminCommands as adminCommands } from './postgres-admin-commands.js';
import { inspectPostgres } from './postgres-external.js';
import { postgresArgs, postgresProgram } from './postgres-process.js';
import { isolatedContainer } from './foreign-servers.js';

const usualImage = 'postgres:18-alpine';
const passwordBytes = 16;
const username = 'lockbench';
const database = 'postgres';

export const postgresServers: BackendServers = {
  option: '--postgres',
  adminCommands,
  findProcesses(persistence) {
    const binaries = findPostgres();
    if (binaries === null)
      return {
        missing:
          "the programs postgres and initdb are not on PATH, in the usual folders or in lockbench's cache folder",
      };
    return {
      adminCommands: { ...adminCommands, clientIds },
      async programs(roles, runFolder) {
        const reachable = await reachablePostgres(binaries, giveToServerUser(runFolder), runFolder);
        const isReplicated = roles.some(({ kind }) => kind === 'replica');
        return roles.map(() => postgresProgram(reachable, persistence, runFolder, isReplicated));
      },
    };
  },
  containers({ persistence }) {
    // The server in the container needs a password, because other machines can connect to its port.
    const password = randomBytes(passwordBytes).toString('hex');
    return {
      adminCommands: { ...adminCommands, clientIds },
      image: ownVariable('BENCH_POSTGRES_IMAGE') ?? usualImage,
      otherImage: 'To use another image, set BENCH_POSTGRES_IMAGE',
      port: 5432,
      login: { username, password, database },
      lacksReplicas: true,
      container: () => ({
        command: ['postgres', ...postgresArgs(persistence)],
        environment: {
          POSTGRES_USER: username,
          POSTGRES_PASSWORD: password,
          POSTGRES_DB: database,
          ...isolatedContainer,
        },
        // The official image first starts a temporary server to create the database. Only the second "ready" line comes
        // from the real server.
        readyLine: [/ready to accept connections/, 2],
      }),
    };
  },
  inspect: inspectPostgres,
  unavailable: noPostgres,
};
