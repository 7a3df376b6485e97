/** The runs of the page: each lock on its topologies, in each kind of failover. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { failoverKinds, type FailoverKind } from '../../src/contract/failover.js';
import { codeFile } from '../code-files.js';

export const topologies = ['replicated', 'sentinel', 'redis-cluster'] as const;
export type Topology = (typeof topologies)[number];

interface Lock {
  readonly label: string;
  readonly group: 'defaults' | 'code' | 'closed';
  readonly options: Readonly<Record<string, string>>;
}

export interface Cell extends Lock {
  readonly topology: Topology;
  readonly how: FailoverKind;
}

const clients = ['ioredis', 'node-redis'] as const;

function clientLock(client: string, topology: Topology): Lock {
  const folder = join(import.meta.dirname, '..', '..', '..', 'results', 'code');
  const file = join(folder, `${client}-on-${topology}.mjs`);
  const source = JSON.stringify(new URL(`${client}-locks.js`, import.meta.url));
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, `import { defaults } from ${source};\nexport default defaults['${topology}'];\n`);
  return { label: `${client}, defaults`, group: 'defaults', options: { strategy: file } };
}

function libraryLock(name: string): Lock {
  return { label: `\`${name}\`, defaults`, group: 'defaults', options: { strategy: `${name}@profile=default` } };
}

function codeLocks(design: 'single' | 'failover-sentinel', env: string): Lock[] {
  return clients.map((client) => ({
    label: `\`init --like ${design}\` on ${client}`,
    group: 'code',
    options: { strategy: codeFile(design, client), env },
  }));
}

function withClosedConnections(lock: Lock): Lock {
  return { ...lock, label: `${lock.label}, \`connections=closed\``, group: 'closed' };
}

function locksOn(topology: Topology): Lock[] {
  const locks = clients.map((client) => clientLock(client, topology));
  locks.push(libraryLock('redis-semaphore'), libraryLock('redlock-v5'));
  if (topology === 'replicated') locks.push(libraryLock('simple-redis-mutex'));
  if (topology === 'replicated') locks.push(...locks.map(withClosedConnections));
  if (topology === 'replicated') locks.push(...codeLocks('single', 'REDIS_URL'));
  if (topology === 'sentinel') locks.push(...codeLocks('failover-sentinel', 'REDIS_SENTINELS,REDIS_MASTER_NAME'));
  return locks;
}

/** Also writes the adapters to `results/code/`. */
export function allCells(): Cell[] {
  return topologies.flatMap((topology) =>
    locksOn(topology).flatMap((lock) => failoverKinds.map((how) => ({ ...lock, topology, how }))),
  );
}
