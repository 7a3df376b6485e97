/** Plans every command with every built-in lock, fault and scenario, in this process. No server is started. */
import { expect, it } from 'vitest';
import { LockbenchError } from '../contract/index.js';
import { openCatalogue } from '../plan/catalogue.js';
import { listPlugins } from '../user-code/plugins.js';
import { prepareCalibration, prepareComparison } from './compare.js';
import { prepareConformance } from './conform.js';
import type { Scenario } from './make-plan.js';
import { parseArguments } from './parse.js';
import { prepareRun } from './run.js';
import { prepareScorecard } from './scorecard.js';
import { prepareSimulation } from './simulate.js';
import { missingLibrary } from '../base/packages.js';

const commands = {
  run: prepareRun,
  simulate: prepareSimulation,
  conform: prepareConformance,
  scorecard: prepareScorecard,
  compare: prepareComparison,
  calibrate: prepareCalibration,
};
const { strategies, faults } = await openCatalogue();
const scenarios = await listPlugins<Scenario>('scenario');
type Lock = (typeof strategies)[number];

const hasReplicas = ({ topology }: Lock): boolean => topology === 'replicated' || topology === 'sentinel';
const isOn =
  (...backends: readonly string[]) =>
  ({ backend }: Lock): boolean =>
    backends.includes(backend);
const isSimulated = (lock: Lock): boolean => isOn('redis')(lock) && lock.topology !== 'sentinel';
const never = (): boolean => false;

/** The faults that do not work with every lock and the default options, and the locks that they work with. */
const worksWith: readonly (readonly [names: string, works: (lock: Lock) => boolean, refusal: RegExp])[] = [
  [
    'busy-script clock-drift clock-jump delayed-restart evict flushall restart-empty script-flush',
    isOn('redis'),
    /works only with redis/,
  ],
  ['slow-fsync', isOn('redis', 'zookeeper'), /works only with redis, zookeeper/],
  ['expire-session isolate-follower', isOn('zookeeper'), /works only with zookeeper/],
  ['terminate-backend', ({ name }) => name === 'postgres', /only with postgres|tied to a session/],
  ['power-loss', never, /only with redis|save no data/],
  ['restart', isOn('etcd', 'zookeeper'), /save no data/],
  [
    'promote-current promote-lagging promote-restarted',
    ({ topology }) => topology === 'replicated',
    /replicas|only with/,
  ],
  ['promote-synchronous', never, /replicas|only with postgres/],
  ['sentinel-failover', ({ topology }) => topology === 'sentinel', /needs Redis Sentinel|only with redis/],
  ['cluster-failover', never, /needs a Redis Cluster|only with redis/],
  ['cut-one-way', hasReplicas, /one server|do not communicate|inside a cluster/],
  ['split-brain', ({ topology }) => topology !== 'single', /needs replicas, or at least 3 servers/],
  ['pause-before-write pause-disconnected', never, /needs a workload that writes data/],
];

/** Returns the refusal of a command line, or null if it gives a plan. */
async function refusalOf(command: keyof typeof commands, ...words: string[]): Promise<string | null> {
  try {
    const { plan } = await commands[command](
      await parseArguments([command, ...words], Object.keys(commands)),
      () => {},
    );
    return plan === undefined ? 'no plan' : null;
  } catch (error) {
    if (error instanceof LockbenchError && error.code === 'BAD_ARGUMENT') return error.message;
    throw error;
  }
}

const expected = (refusal: RegExp | null): unknown => refusal && expect.stringMatching(refusal);

function refusalOfFault(lock: Lock, fault: string): RegExp | null {
  const rule = worksWith.find(([names]) => names.split(' ').includes(fault));
  return rule === undefined || rule[1](lock) ? null : rule[2];
}

function refusalOfScenario(lock: Lock, { name }: Scenario): RegExp | null {
  if (name === 'overstay') return isOn('etcd', 'zookeeper')(lock) ? /--ttl: got "200ms"/ : null;
  if (name === 'lagging-replica') return refusalOfFault(lock, 'promote-lagging');
  if (name === 'clock-jump') return lock.topology === 'quorum' ? null : /--nodes has no effect|only with redis/;
  return null;
}

// The Python locks are planned only if their packages are installed.
const locks = strategies
  .filter((lock) => lock.topology !== 'none' && missingLibrary(lock) === null)
  .map((lock) => [lock.name, lock] as const);

it.each(locks)('plans every command for %s', async (name, lock) => {
  expect([
    await refusalOf('run', '--strategy', name),
    await refusalOf('conform', '--strategy', name),
    await refusalOf('scorecard', name),
    await refusalOf('compare', '--baseline', 'single', '--candidate', name),
    await refusalOf('calibrate', '--strategy', name),
    await refusalOf('simulate', name),
  ]).toEqual([null, null, null, null, null, expected(isSimulated(lock) ? null : /cannot run on a simulated clock/)]);
  for (const scenario of scenarios) {
    const refusal = await refusalOf('run', '--scenario', scenario.name, '--strategy', name);
    expect.soft(refusal, scenario.name).toEqual(expected(refusalOfScenario(lock, scenario)));
  }
});

it.each(locks)('plans every fault for %s', async (name, lock) => {
  for (const { name: fault } of faults) {
    const refusal = refusalOfFault(lock, fault);
    expect.soft(await refusalOf('run', '--strategy', name, '--fault', fault), fault).toEqual(expected(refusal));
    // These commands choose the other options themselves, and have only some of the faults.
    const ofScorecard = await refusalOf('scorecard', '--explain', `${name}:${fault}`);
    if (ofScorecard !== null)
      expect.soft([ofScorecard, refusal], fault).toEqual([expected(/does not apply/), expect.any(RegExp)]);
    const ofSimulation = await refusalOf('simulate', name, '--fault', fault);
    if (ofSimulation !== null)
      expect.soft(ofSimulation, fault).toMatch(/has no fault|simulated clock|but \S+ has none/);
  }
});
