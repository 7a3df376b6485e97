/** Finds what ends by itself while a call works: keys with a TTL, and times in rows. */
import type { Lease, Run } from './record.js';
import { itemsOf } from './rule/items.js';
import type { Stage } from './stage.js';

/** For a fault, nothing that lasts longer than this, in ms, counts as a lease, because no realistic pause lasts that long. */
const longestLeaseMs = 900_000;
/** A switch already lets the other call work during a shorter sleep. */
const leastSleepMs = 20;
const mostArrivals = 8;

/** Returns the leases that the steps of the test case have written, and that have not ended. */
export async function leasesOf(stage: Stage, longestMs = longestLeaseMs): Promise<readonly Lease[]> {
  const { servers, steps, testCaseMs, clockMs, jobs } = stage;
  const written = new Set(steps.flatMap(({ access }) => access.writes));
  const keys = (servers.redis?.keys() ?? []).filter(({ name }) => written.has(name) && !jobs.isQueueKey(name));
  // A transaction can keep lockbench from reading a table.
  const hasRows =
    steps.some(({ server, access }) => server === 'PostgreSQL' && access.changes.length > 0) &&
    !stage.lines.some(({ connection }) => connection.isHolding);
  const times = itemsOf({
    rows: hasRows ? await servers.postgres!.snapshot.changes() : [],
    keys: [],
    effects: [],
  }).flatMap(({ name, fields }) =>
    [...fields].map(([path, json]) => {
      const text = json.replaceAll('"', '');
      const ms = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number(text) * (text.length > 11 ? 1 : 1000);
      return { name: `${name}.${path}`, source: name, inMs: ms - clockMs };
    }),
  );
  return [
    ...keys.map(({ name, expiresInMs }) => ({ name, source: name, inMs: expiresInMs ?? Infinity })),
    ...times,
  ].flatMap(({ name, source, inMs }) => {
    const fromMs = steps.findLast(({ access }) => access.writes.includes(source))?.atMs ?? 0;
    const [ms, isKey] = [testCaseMs + inMs - fromMs, name === source];
    // Rounds up by the real time that has passed since the write. A time within 500 ms can be a rounded present time.
    const unit = isKey ? 10 : ms > 10_000 ? 1000 : 100;
    return inMs > 0 && inMs <= longestMs && (isKey || ms > 500)
      ? { name, source, endMs: fromMs + Math.ceil(ms / unit) * unit }
      : [];
  });
}

/**
 * Returns the times at which a second call should arrive: just after each lease has ended, and just before the first call
 * wakes up. The latter also covers a lease that only the app can compute.
 */
export function arrivalsIn({ steps, expired }: Run): readonly number[] {
  const sleeps = steps.slice(1).map(({ atMs }, at) => ({ atMs, ms: atMs - steps[at]!.atMs }));
  const wakings = sleeps
    .filter(({ ms }) => ms >= leastSleepMs)
    .reverse()
    .sort((a, b) => b.ms - a.ms);
  const times = [...expired.map(({ endMs }) => endMs + 1), ...wakings.map(({ atMs }) => atMs - 1)];
  return [...new Set(times.map(Math.floor))].filter((ms) => ms < (steps.at(-1)?.atMs ?? 0)).slice(0, mostArrivals);
}

/** Returns the time at which the first call wakes up from its last sleep of more than `leastMs`. */
export const lastWakingIn = ({ steps }: Pick<Run, 'steps'>, leastMs: number): number | undefined =>
  steps.findLast(({ atMs }, at) => at > 0 && atMs - steps[at - 1]!.atMs > leastMs)?.atMs;
