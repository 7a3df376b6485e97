/** Runs the probes with two versions of a lock, each at servers that lockbench starts for it. */
import type { Plan, StrategyPlan } from '../../../contract/index.js';
import { probeSizes, usesOtherServer, type ProbeChange, type ProbeName } from '../../../contract/probes.js';
import { lookAtLock } from '../../../verify/own-lock/first-look.js';
import { withOwnServers } from '../../../verify/own-lock/lock-test.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { topologyWithoutFaults } from '../../run/servers-in-use.js';
import { isFailure, realTimeName, type AgainstDocument, type ExactPart } from '../against-document.js';
import { allowanceOf } from '../allowance.js';
import { cannotFinish, reasonOf } from './client.js';
import { cpuChanges } from './cpu.js';
import { handOver } from './hand-over.js';
import { manyNames } from './many-names.js';
import { rowsRead } from './rows-read.js';
import { changeOf, isProbeAccepted, verdictOf, type Pair, type Readings } from './verdicts.js';
import { probeNames } from './jobs-at-once.js';

export interface ProbePlan {
  readonly versions: Pair<StrategyPlan>;
  readonly servers: Pick<Plan, 'servers' | 'image'>;
  readonly exact: Pick<ExactPart, 'costs' | 'newGrowths'>;
  readonly accepted: readonly string[];
  readonly comparesTime: boolean;
  readonly signal: AbortSignal;
  onPhase(text: string): void;
}

export type Probed = Pick<AgainstDocument, 'probes' | 'jobsAtOnce' | 'cpu' | 'heldCpu'>;

interface Probe {
  readonly names: readonly ProbeName[];
  read(setup: RealSetup, isConfirming: boolean): Promise<Readings>;
}

/** Another program gets one request at a time, and its CPU time is not ours. */
const isProgram = ({ versions }: ProbePlan): boolean => versions[1].file?.startsWith('exec:') === true;

function probesFor(plan: ProbePlan): readonly Probe[] {
  const ofWaiter: ProbeName[] = plan.comparesTime ? ['cost.wakeUp'] : [];
  const probes: Probe[] = [{ names: ofWaiter, read: handOver }];
  if (!isProgram(plan)) {
    const isCounted = plan.exact.costs.some(
      ({ name, verdict }) => name === 'cost.waiterCommands' && verdict !== 'unknown',
    );
    if (!isCounted) ofWaiter.push('cost.waiterRequests');
    probes.push({ names: ['cost.manyNames'], read: manyNames });
    if (plan.versions.every(({ backend }) => backend === 'postgres'))
      probes.push({ names: ['cost.rowsRead'], read: rowsRead });
  }
  return probes.filter(({ names }) => names.length > 0);
}

async function changesOf(probe: Probe, setups: Pair<RealSetup>, plan: ProbePlan): Promise<readonly ProbeChange[]> {
  const { names } = probe;
  const readBoth = (isConfirming: boolean): Promise<Pair<Readings>> => {
    const read = (setup: RealSetup): Promise<Readings> =>
      probe
        .read(setup, isConfirming)
        .catch((error: unknown) => Object.fromEntries(names.map((name) => [name, reasonOf(error)])));
    return Promise.all([read(setups[0]), read(setups[1])]);
  };
  const first = await readBoth(false);
  const changed = names.find((name) => ['worse', 'better'].includes(verdictOf(name, first)));
  if (changed !== undefined) plan.onPhase(`${changed} seems to have changed. Measuring again to confirm this`);
  const second = changed === undefined ? first : await readBoth(true);
  return names
    .flatMap((name) => changeOf(name, first, second) ?? [])
    .map((change) => ({ ...change, isAccepted: isProbeAccepted(change, plan.exact, plan.accepted) }));
}

async function probeAt(setups: Pair<RealSetup>, plan: ProbePlan): Promise<Probed> {
  const { exact, accepted } = plan;
  const probes: ProbeChange[] = [];
  // This probe comes first, because a later one leaves locks behind.
  const names = isProgram(plan) ? null : await probeNames(setups);
  for (const probe of probesFor(plan)) probes.push(...(await changesOf(probe, setups, plan)));
  if (names) probes.push({ ...names.blocked, isAccepted: isProbeAccepted(names.blocked, exact, accepted) });
  const counted = { probes, ...(names && { jobsAtOnce: names.jobsAtOnce }) };
  const allowance = allowanceOf(exact, accepted, probes) ?? 1;
  const hasFailed = probes.some(isFailure);
  if (!plan.comparesTime || isProgram(plan) || hasFailed || allowance === Infinity) return counted;
  plan.onPhase('measuring client CPU time');
  const { baseline, candidate } = names?.jobsAtOnce ?? {};
  const mayHoldMany = [baseline, candidate].every((count) => (count ?? probeSizes.names) === probeSizes.names);
  const isAccepted = accepted.includes(realTimeName);
  return { ...counted, ...(await cpuChanges(setups, { allowance, isAccepted, mayHoldMany })) };
}

export async function runProbes(plan: ProbePlan): Promise<Probed> {
  const { versions, servers, signal } = plan;
  const names = probesFor(plan).flatMap((probe) => probe.names);
  if (names.length === 0) return {};
  plan.onPhase('probing both versions on a real server');
  const atServers = (strategy: StrategyPlan, use: (setup: RealSetup) => Promise<Probed>): Promise<Probed> =>
    withOwnServers({ ...strategy, topology: topologyWithoutFaults(strategy) }, servers, (setup) =>
      use({ ...setup, signal }),
    );
  try {
    const looks = isProgram(plan) ? [] : await Promise.all(versions.map((strategy) => lookAtLock(strategy)));
    if (looks.some((look) => look.servers.length > 0)) throw cannotFinish(usesOtherServer);
    return await atServers(versions[0], (before) => atServers(versions[1], (now) => probeAt([before, now], plan)));
  } catch (error) {
    const unknown = {
      baseline: null,
      candidate: null,
      verdict: 'unknown',
      isAccepted: false,
      why: reasonOf(error),
    } as const;
    return { probes: names.map((name) => ({ name, ...unknown })) };
  }
}
