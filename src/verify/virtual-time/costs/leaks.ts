/** Detects resource leaks in a lock: connections, event listeners, timers and Redis data. */
import { getEventListeners, type EventEmitter } from 'node:events';
import type { Leak, Origin } from '../../../contract/index.js';
import { numberAt } from '../../../backends/redis/redis-wire.js';
import type { WatchedTimer } from '../virtual-time.js';
import { CostStage, usualOrigin, type CostSetup } from './cost-stage.js';

type Kind = Exclude<Leak['what'], 'leases' | 'advisory locks'>;
type Counts = Readonly<Record<Kind, number>>;

/** A timer or a Redis key that expires within this time does not count as a leak. */
const hourMs = 3_600_000;
/** Idle time after each phase of the leak test, so that connection pools shrink and timeouts expire. */
const idleMs = 65_000;
/** Each iteration of the leak test runs two jobs, because two clients compete for the same lock. */
const jobsOfRound = 2;
const rounds = { quick: 5, long: 125 } as const;
/** If the jobs have opened this many connections, the leak test ends early, before the server runs out of them. */
const mostConnections = 100;

/**
 * Lua script that measures the long-lived data in Redis. With the argument 'keys', it returns the number of keys.
 * Otherwise it returns the number of extra elements: a list of 5 items counts as 4.
 */
const countData = `local lengths = { list = 'llen', set = 'scard', zset = 'zcard', hash = 'hlen', stream = 'xlen' }
local keys, entries = 0, 0
for _, key in ipairs(redis.call('keys', '*')) do
  local ms, length = redis.call('pttl', key), lengths[redis.call('type', key).ok]
  if ms == -1 or ms > ${hourMs} then
    keys = keys + 1
    entries = entries + (length and math.max(0, redis.call(length, key) - 1) or 0)
  end
end
return ARGV[1] == 'keys' and keys or entries`;

/**
 * Returns the resource leaks of a lock, or an error message if the test did not finish. A short test runs first. If it
 * finds growth, a long test follows to distinguish a leak from a bounded cache.
 * @param isThorough If true, runs the long test even if the short one finds nothing.
 */
export async function findLeaks(setup: CostSetup, isThorough: boolean): Promise<readonly Leak[] | string> {
  const quick = await leaksAfter(setup, rounds.quick, 20_000);
  if (typeof quick === 'string' || (quick.length === 0 && !isThorough)) return quick;
  const long = await leaksAfter(setup, rounds.long, 150_000);
  // If the long test did not finish, use the result of the short test. Leaked interval timers can cause this.
  return typeof long === 'string' ? quick : long;
}

function leaksAfter(setup: CostSetup, count: number, mostEvents: number): Promise<readonly Leak[] | string> {
  return CostStage.run(setup, { seed: 1, mostEvents }, (stage) => run(stage, new Census(stage), count));
}

/**
 * Runs the five phases of the leak test: a warm-up, two phases with a fixed lock name, and two with changing lock
 * names.
 */
async function run(stage: CostStage, census: Census, count: number): Promise<readonly Leak[]> {
  const clients = [await stage.start(), await stage.start()];
  const { runsJobs } = stage.setup.facts;
  const growths: Counts[] = [];
  let [before, jobs] = [census.count(), 0];
  const connectionsAtStart = before.connections;
  for (const [part, length] of [rounds.quick, count, count, count, count].entries()) {
    for (let round = 0; round < length; round += 1) {
      stage.isTraced = round < rounds.quick && part > 0;
      const name = part < 3 ? 'the-lock' : `lock-${part}-${round}`;
      const fails = runsJobs && round % 5 === 3;
      await Promise.all(clients.map((client) => stage.job(client, { name, jobMs: 5, fails })));
      jobs += jobsOfRound;
      if (census.connections <= connectionsAtStart + mostConnections) continue;
      await stage.sleep(idleMs);
      if (census.connections > connectionsAtStart + mostConnections)
        return [census.leak('connections', (census.connections - connectionsAtStart) / jobs)];
    }
    await stage.sleep(idleMs);
    const now = census.count();
    const kinds = Object.keys(now) as Kind[];
    growths.push(Object.fromEntries(kinds.map((kind) => [kind, now[kind] - before[kind]])) as Counts);
    before = now;
  }
  return (Object.keys(before) as Kind[]).flatMap((kind) => {
    const steady = (part: number): number => (growths[part]![kind] > 0 ? growths[part + 1]![kind] : 0);
    // Redis data that grows with the number of lock names, such as fencing token counters, does not count as a leak.
    const growth = Math.max(steady(1), kind === 'keys' || kind === 'entries' ? 0 : steady(3));
    return growth > 0 ? census.leak(kind, growth / (count * jobsOfRound)) : [];
  });
}

interface Listened {
  /** Number of event listeners when they were last counted. Null if they have not been counted yet. */
  counted: number | null;
  readonly events: Set<string | symbol>;
  readonly origins: (Origin | null)[];
}

/** Counts the resources that a lock can leak: connections, listeners, timers, subscriptions and Redis data. */
class Census {
  readonly #targets = new Map<EventEmitter | EventTarget, Listened>();
  #listeners = 0;
  #listenerOrigins: readonly (Origin | null)[] = [];
  #timers: { readonly timer: WatchedTimer; readonly origin: Origin | null }[] = [];

  constructor(private readonly stage: CostStage) {
    const { world } = stage.setup;
    const { time } = world;
    time.onTimer = (timer) => void this.#timers.push({ timer, origin: stage.origin() });
    world.onListener = (target, event) => {
      if (time.current === null) return;
      if (!this.#targets.has(target)) this.#targets.set(target, { counted: null, events: new Set(), origins: [] });
      const { events, origins, counted } = this.#targets.get(target)!;
      events.add(event);
      if (counted !== null) origins.push(stage.origin());
    };
  }

  /** The highest number of open connections to any one server. */
  get connections(): number {
    return Math.max(...this.stage.servers.map(({ sockets }) => sockets.size));
  }

  count(): Counts {
    const { servers } = this.stage;
    const most = (count: (server: (typeof servers)[number]) => number): number => Math.max(...servers.map(count));
    this.#timers = this.#timers.filter(({ timer }) => timer.lastsMs() > hourMs);
    this.#countListeners();
    return {
      connections: this.connections,
      listeners: this.#listeners,
      timers: this.#timers.length,
      subscriptions: most((server) => numberAt(server.call('PUBSUB', 'CHANNELS'), 0)),
      keys: most((server) => server.evaluate(countData, 'keys')),
      entries: most((server) => server.evaluate(countData, 'entries')),
    };
  }

  /**
   * Counts the listeners that were added since the previous call. Skips event emitters that it sees for the first time,
   * because they may be short-lived.
   */
  #countListeners(): void {
    for (const [target, listened] of this.#targets) {
      const count = [...listened.events].reduce(
        (sum, event) => sum + getEventListeners(target as EventEmitter, event).length,
        0,
      );
      const growth = count - (listened.counted ?? count);
      listened.counted = count;
      this.#listeners += growth;
      if (growth > 0) this.#listenerOrigins = listened.origins;
    }
  }

  leak(what: Kind, perJob: number): Leak {
    const sockets = this.stage.servers.flatMap((server) => [...server.sockets]);
    const origins: Partial<Record<Kind, readonly (Origin | null)[]>> = {
      connections: sockets.map(({ opener }) => opener.place as Origin | null),
      listeners: this.#listenerOrigins,
      timers: this.#timers.map(({ origin }) => origin),
    };
    return { what, perThousandJobs: Math.round(1000 * perJob), origin: usualOrigin(origins[what] ?? []) };
  }
}
