/** Known answers for `--zones`, from the protocols. */
import { median } from '../../src/base/statistics.js';
import type { RunResult } from '../../src/contract/index.js';
import { atMost, run as runOf, turns, type Part, type Row, type Tolerance } from './part.js';

export type Zones = readonly [number, number, number];
/** Returns the time of an uncontended acquire, and that after the loss of zone 1. Null if the design cannot recover. */
type Paper = (zones: Zones, isLedFromZone3: boolean) => readonly [before: number, after: number | null];

const { min, max } = Math;
/** The round trip from zone 1 to the nearer one of the other zones. */
const nearest = ([a, b, c]: Zones): number => min(max(a, b), max(a, c));
/** A write that reaches the server in zone 2. If zone 3 leads, it goes there first, and its result comes back. */
const laterWrite = ([, b, c]: Zones, isForwarded: boolean): number => b + (isForwarded ? 2 : 1) * max(b, c);
const majority = (trips: readonly number[]): number => trips.toSorted((x, y) => x - y)[(trips.length - 1) / 2];

const paper: Readonly<Record<string, Paper>> = {
  single: ([a]) => [a, null],
  'failover@waitReplicas=1': (z) => [z[0] + nearest(z), null],
  'failover-sentinel@waitReplicas=1': (z, isFar) => [z[0] + nearest(z), z[isFar ? 2 : 1] + max(z[1], z[2])],
  'failover-sentinel@waitReplicas=all': (z) => [z[0] + max(...z), null],
  'redlock@nodes=3': ([a, b, c]) => [majority([a, b, c]), max(b, c)],
  'redlock@nodes=5': ([a, b, c]) => [majority([a, b, c, a, b]), max(b, c)],
  etcd: (z, isFar) => [2 * (z[0] + nearest(z)), 2 * laterWrite(z, isFar)],
  zookeeper: (z, isFar) => [2 * z[0] + nearest(z), z[1] + laterWrite(z, isFar)],
};

export const far: Zones = [2, 35, 80];
const region: Zones = [1, 1, 1];
const together: Zones = [0, 0, 0];
/** These servers need several ms for a lock themselves, and that time changes with the speed of the machine. */
const slowDesigns = ['etcd', 'zookeeper'];

export function commandFor(zones: Zones, designs = Object.keys(paper), workers = 8): string {
  const clients = `--workers ${workers} --contenders 1`;
  return `--strategy ${designs.join()} ${clients} --zones ${zones.join('ms,')}ms --fault kill:zone-1`;
}

const close: Tolerance = {
  text: '15 % or 1 ms',
  holds: (expected, measured) => Math.abs(measured - expected) <= max(1, 0.15 * expected),
};

const beforeMs = (run: RunResult): number => (run.freeKey?.acquireUs.p50 ?? NaN) / 1000;
const afterMs = (run: RunResult): number => (run.zones?.afterFault?.freeLockUs ?? NaN) / 1000;

/** Returns the zone of the leader after the fault, from 1. 0 if there is no leader. */
function leaderZoneOf({ zones }: RunResult): number {
  const leader = zones?.afterFault?.leader ?? '';
  return (zones?.servers ?? []).findIndex((names) => names.includes(leader)) + 1;
}

/**
 * @param reference The same run with no distance between the zones. It shows the time that the programs need.
 * @param references All reference runs of the design, in case `reference` has elected another leader.
 */
function rowsOf(zones: Zones, run: RunResult, reference: RunResult, references: readonly RunResult[]): readonly Row[] {
  const zone = leaderZoneOf(run);
  const [before, after] = paper[run.strategy](zones, zone === 3);
  const name = `${zones.join(', ')} ms: \`${run.strategy}\``;
  const first: Row = [name, before, beforeMs(run) - beforeMs(reference), close];
  if (after === null) {
    const hasRecovered = run.faults[0].longestGap?.untilMs !== null;
    return [first, [`${name}, recoveries without zone 1`, 0, Number(hasRecovered), atMost]];
  }
  // A forwarded write also costs more CPU time.
  const withSameLeader = references.filter((one) => leaderZoneOf(one) === zone);
  const isPaired = withSameLeader.includes(reference) || withSameLeader.length === 0;
  const ownMs = median((isPaired ? [reference] : withSameLeader).map(afterMs));
  const led = zone === 0 ? '' : `, leader in zone ${zone}`;
  return [first, [`${name}, without zone 1${led}`, after, afterMs(run) - ownMs, close]];
}

/** Measures one design. The slow ones get fewer clients, so that they do not wait for a core. */
function measure(zones: Zones, design: string): RunResult {
  const isSlow = slowDesigns.includes(design);
  return runOf(isSlow ? `${commandFor(zones, [design], 3)} --duration 6s` : commandFor(zones, [design]));
}

/** Returns each row from the turn with the median error. Every turn counts for a row of recoveries. */
function usualRows(all: readonly (readonly Row[])[]): readonly Row[] {
  const errorOf = ([, expected, measured]: Row): number => measured - expected;
  return all[0].map(([, , , tolerance], at) => {
    const sorted = all.map((rows) => rows[at]).sort((a, b) => errorOf(a) - errorOf(b));
    return sorted[tolerance === atMost ? sorted.length - 1 : Math.floor(sorted.length / 2)];
  });
}

/** Measures each run of a design directly after its reference run, so that both find the machine in the same state. */
function rowsOfDesign(design: string): readonly Row[] {
  const farPair = { reference: measure(together, design), run: runOf(commandFor(far, [design])) };
  const regionPairs = turns.map(() => ({ reference: measure(together, design), run: measure(region, design) }));
  const references = [farPair, ...regionPairs].map(({ reference }) => reference);
  const inRegion = regionPairs.map(({ run, reference }) => rowsOf(region, run, reference, references));
  return [...rowsOf(far, farPair.run, farPair.reference, references), ...usualRows(inRegion)];
}

export const zoneParts: Readonly<Record<string, Part>> = {
  zones: {
    title: 'Latency across zones',
    subject: `The protocol of each design says how many round trips an uncontended acquire needs, and so how long it takes across zones. The rows give its median in ms, before and after \`kill:zone-1\`. Each row starts with the round trips from the clients to the three zones. For a design that cannot survive without zone 1, the second row checks that no recovery is reported.

- Redis needs one round trip to the primary. \`WAIT\` adds one from the primary to a replica.
- Redlock waits for the server with the median distance.
- etcd needs two writes (a lease and a key), and ZooKeeper needs a write and a read. A write takes the client's round trip plus one from the leader to a majority, and one more if a follower must forward it.`,
    method:
      'The measured value is the time with these distances, minus the time of a reference run with distances of 0 directly before it. This removes the processing time of clients and servers. For the rows without zone 1, the reference must have elected the same leader, and is otherwise replaced by other reference runs that did. The processing time varies by about 1 ms, so the pair of runs for 1 ms is made three times, and the median counts. In those runs and in all references, etcd and ZooKeeper have 3 clients. Each client has its own worker, because a ZooKeeper session replies in order.',
    rows: () => Object.keys(paper).flatMap(rowsOfDesign),
  },
};
