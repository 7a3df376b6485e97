import { privateServers, type PrivateServers } from '../../servers/private.testing.js';
import type { ServerSettings } from '../open-servers.js';
import { findPostgres } from './postgres-binary.js';
import { runsOn } from '../shared/required.testing.js';

const places = 'on PATH, at the usual places or in the cache folder';
const missing = findPostgres() === null ? `no postgres and initdb ${places}` : null;
export const { runs: runsPostgres, skipped } = runsOn('postgres', missing);

const single = { kind: 'single', nodes: 1, replicas: 0 } as const;

export function postgres(settings: Partial<ServerSettings> = {}): Promise<PrivateServers> {
  return privateServers('postgres', single, settings);
}
