/** Runs single conformance tests of strategy files on real servers. */
import { loadPluginFile } from '../../user-code/plugins.js';
import type { LockStrategy, Topology } from '../../contract/index.js';
import { conform } from './conform.js';
import { listCases, type LockUnderTest } from './types.js';
import type { CaseResult } from './results.js';
import { repeatIfMissed } from '../../base/repeat.testing.js';
import { wasTooBusy } from './run-case.js';

async function lockUnderTestOf(file: string, name: string): Promise<LockUnderTest> {
  const strategy = await loadPluginFile<LockStrategy>('strategy', file);
  const options = Object.fromEntries(Object.entries(strategy.options).map(([key, field]) => [key, field.default]));
  const quorum = strategy.topology === 'quorum';
  const nodes = strategy.topology === 'none' ? 0 : quorum ? 5 : 1;
  const topology: Topology = { kind: strategy.topology, nodes, replicas: 0 };
  const guarantees = strategy.guarantees(options, topology);
  if ('refused' in guarantees) throw new Error(guarantees.refused);
  const retry = { kind: 'fixed', minMs: 1, maxMs: 1, limit: null } as const;
  const { claims } = guarantees;
  return {
    label: name,
    name,
    file,
    options,
    backend: strategy.backend,
    library: null,
    client: 'ioredis',
    topology,
    claims,
    retry,
  };
}

/** Runs the test cases in `wanted`. Returns the results, grouped by lock and then by test case. */
export async function findings(
  wanted: ReadonlyMap<string, readonly string[]>,
  fileOf: (name: string) => string,
): Promise<ReadonlyMap<string, ReadonlyMap<string, CaseResult>>> {
  const known = await listCases();
  const contestants = await Promise.all([...wanted.keys()].map((name) => lockUnderTestOf(fileOf(name), name)));
  const run = () =>
    conform({
      contestants,
      cases: ({ name }) => known.filter((one) => wanted.get(name)?.includes(one.name)),
      servers: 'auto',
      image: 'redis:8-alpine',
      signal: new AbortController().signal,
      lockFiles: { isWanted: () => false, sentencesOf: () => [] },
      onStart: () => {},
      onResult: () => {},
    });
  const document = await repeatIfMissed(
    run,
    ({ results }) => results.flatMap(({ cases }) => cases).find(wasTooBusy)?.evidence ?? null,
  );
  return new Map(
    document.results.map(({ strategy, cases }) => [strategy, new Map(cases.map((one) => [one.case, one]))]),
  );
}
