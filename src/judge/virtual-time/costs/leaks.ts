/** Finds connections, listeners, timers and data in Redis that grow with the number of jobs. */
import { getEventListeners, type EventEmitter } from 'node:events';
import type { Leak, Origin } from '../../../contract/index.js';
import { numberAt } from '../resp.js';
import type { WatchedTimer } from '../virtual-time.js';
import { CostStage, usualOrigin, type CostSetup } from './cost-stage.js';

type Kind = Leak['what'];
type Counts = Readonly<Record<Kind, number>>;

/** A timer or a key is no leak if it ends by itself within this time. */
const hourMs = 3_600_000;
/** After each part, the clients are idle for this time, so that pools shrink and timeouts end. */
const idleMs = 65_000;
/** In each round, two clients ask for the same lock. */
const jobsOfRound = 2;
const rounds = { quick: 5, long: 125 } as const;
/** A simulated server has a limited number of connections. More than these are not needed for two clients. */
const mostConnections = 18;

/** Returns the number of keys that stay, and of their entries. */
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
 * Returns the leaks of a lock, or the reason why they are unknown. Many jobs follow only if a few have left something, or
 * with `isThorough`. They tell a leak from a cache with a limit.
 */
export async function findLeaks(setup: CostSetup, isThorough: boolean): Promise<readonly Leak[] | string> {
  const quick = await leaksAfter(setup, rounds.quick, 20_000);
  if (typeof quick === 'string' || (quick.length === 0 && !isThorough)) return quick;
  const long = await leaksAfter(setup, rounds.long, 150_000);
  // Leaked timers that go on ticking can use up the events.
  return typeof long === 'string' ? quick : long;
}

function leaksAfter(setup: CostSetup, count: number, mostEvents: number): Promise<readonly Leak[] | string> {
  return CostStage.play(setup, { seed: 1, mostEvents }, (stage) => play(stage, new Census(stage), count));
}

/** Plays a warm-up, two parts with one lock name, and two parts with a new name for each round. */
async function play(stage: CostStage, census: Census, count: number): Promise<readonly Leak[]> {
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
      if (census.connections <= mostConnections) continue;
      await stage.sleep(idleMs);
      if (census.connections > mostConnections)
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
    // Data for each lock name, such as a counter of fencing tokens, is no leak.
    const growth = Math.max(steady(1), kind === 'keys' || kind === 'entries' ? 0 : steady(3));
    return growth > 0 ? census.leak(kind, growth / (count * jobsOfRound)) : [];
  });
}

interface Listened {
  /** The number of listeners at the last count. Null before the first one. */
  counted: number | null;
  readonly events: Set<string | symbol>;
  readonly origins: (Origin | null)[];
}

/** Counts what the processes and the servers hold. */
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

  /** The open connections to the server that has most of them. */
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

  /** Only objects that lived before the last count can have grown. Others, such as closed connections, may be garbage. */
  #countListeners(): void {
    for (const [target, listened] of this.#targets) {
      const count = [...listened.events].reduce((sum, event) => sum + getEventListeners(target, event).length, 0);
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
