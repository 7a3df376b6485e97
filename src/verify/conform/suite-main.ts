import type { LockStrategy, Topology } from '../../contract/index.js';
import { answerRequests, sendToParent } from '../../user-code/child-process.js';
import { every } from '../../base/clock.js';
import { loadStrategy } from '../../user-code/plugins.js';
import type { SuiteAnswer, SuiteRequest, SuiteSetup } from './conform.js';
import { listCases, firstCase, type LockUnderTest } from './types.js';
import { startCaseServers, type CaseServers } from './case-servers.js';
import { findLayout, unknownLayout, type Layout } from './layout.js';
import { limits } from './limits.js';
import type { CaseResult } from './results.js';
import { runCase, type Surroundings } from './run-case.js';
import { createWorld, mastersOf } from './world.js';
import { loadBackend } from '../../backends/open-client.js';
import { isStarvedNow } from '../../base/starvation.js';
import { guardLock } from './lock-guard.js';

/**
 * Number of servers that the largest test cases need. Quorum locks get at least this many, even if --nodes is lower.
 */
const maxNodes = 5;

const strayErrors: string[] = [];
let opened: { readonly lockUnderTest: LockUnderTest; readonly lab: CaseServers } | null = null;
let environment: Surroundings | null = null;

async function answer(request: SuiteRequest): Promise<SuiteAnswer> {
  switch (request.kind) {
    case 'open':
      opened = await open(request.setup);
      return { kind: 'opened' };
    case 'run':
      return { kind: 'ran', result: await run(request.case) };
    case 'close':
      await opened?.lab.close();
      return { kind: 'closed' };
  }
}

async function open({ lockUnderTest, servers, image }: SuiteSetup): Promise<typeof opened> {
  void sendToParent({ kind: 'alive' });
  every(limits.heartbeatMs, () => void sendToParent({ kind: 'alive' }));
  // Loading a client blocks the event loop, which a test case would count against the lock.
  await loadBackend(lockUnderTest);
  const { backend, topology } = lockUnderTest;
  const lab = await startCaseServers({ backend, topology: labTopology(topology) }, servers, image);
  await guardLock(
    lockUnderTest,
    lab.servers.map(({ endpoint }) => endpoint),
  );
  return { lockUnderTest, lab };
}

async function run(name: string): Promise<CaseResult> {
  const { lockUnderTest, lab } = opened!;
  // Load the lock during the first test case, so that a crash while loading counts as a test failure.
  environment ??= surroundings(lockUnderTest, await loadStrategy(lockUnderTest), lab);
  if (name !== firstCase) await environment.prepare();
  const known = await listCases();
  return runCase(
    known.find((one) => one.name === name)!,
    environment,
  );
}

function surroundings(lockUnderTest: LockUnderTest, strategy: LockStrategy, lab: CaseServers): Surroundings {
  const masters = lab.servers.filter(({ kind }) => kind === 'master');
  let found: Promise<Layout> | null = null;
  const findKeys = async (): Promise<Layout> => {
    if (!lab.isRedis) return unknownLayout;
    const world = createWorld(lockUnderTest, strategy, lab, layout);
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => world.close());
    return await findLayout(await world.open(), masters);
  };
  const layout = (): Promise<Layout> => (found ??= findKeys());
  const { topology, claims } = lockUnderTest;
  return {
    prepare: () =>
      layout().then(
        () => {},
        () => {},
      ),
    claims,
    masters: mastersOf(topology),
    replicas: topology.replicas,
    control: lab.control,
    world: () => createWorld(lockUnderTest, strategy, lab, layout),
    reset: () => lab.reset(),
    isStarved: isStarvedNow,
    watchReplies: () => lab.watchReplies(),
    strayErrors: () => strayErrors.splice(0),
  };
}

function labTopology(topology: Topology): Topology {
  return topology.kind === 'quorum' ? { ...topology, nodes: Math.max(topology.nodes, maxNodes) } : topology;
}

// Records all errors and promise rejections that nothing else handles. Without this function, they would end the
// process.
process.setUncaughtExceptionCaptureCallback((error: unknown) => {
  strayErrors.push(error instanceof Error ? error.message : String(error));
});
answerRequests(answer);
