/** Clients of a lock that a test controls step by step, in virtual time. */
import { leftoverKeys } from '../../base/run-keys.js';
import type { AcquireOutcome, Grant, LockSession } from '../../contract/index.js';
import { allocateShared } from '../../measure/record/shared.js';
import { connect } from '../../measure/worker/connection.js';
import type { Network } from './network.js';
import { taskOf, type Planned } from './virtual-run.testing.js';
import { SimProcess } from './virtual-time.js';
import type { World } from './world.js';

export interface VirtualClient {
  readonly session: LockSession;
  /** Runs `code` in the simulated process of this client. */
  in<T>(code: () => T): T;
  /** Pauses the simulated process of this client. */
  pause(ms: number): void;
}

export class VirtualClients {
  /** Number of scripts that the servers have executed. */
  scripts = 0;

  private constructor(
    private readonly world: World,
    private readonly planned: Planned,
    readonly all: readonly VirtualClient[],
    readonly servers: readonly Network[],
  ) {
    for (const server of servers)
      server.onCommand = ({ words: [name = ''] }) => {
        if (/^EVAL/i.test(name)) this.scripts += 1;
      };
  }

  /** Opens one session for each worker of the plan. */
  static async connect(world: World, planned: Planned): Promise<VirtualClients> {
    const { plan, strategy, design } = planned;
    const shared = allocateShared(plan);
    const opened: VirtualClient[] = [];
    for (let index = 0; index < plan.workers; index += 1) {
      const process = new SimProcess(index);
      const run = <T>(code: () => T): T => world.time.runIn(process, code);
      const connecting = run(() => connect(taskOf(planned, shared, index), design));
      const { session } = await world.settled(connecting);
      opened.push({
        session: {
          ...session,
          acquire: (key, request) => run(() => session.acquire(key, request)),
          release: (grant) => run(() => session.release(grant)),
          ...(session.extend === undefined
            ? {}
            : { extend: (grant, ttlMs) => run(() => session.extend!(grant, ttlMs)) }),
          quiesce: () => run(() => session.quiesce()),
          backlog: () => session.backlog(),
          close: () => run(() => session.close()),
        },
        in: run,
        pause: (ms) => process.pauseUntil(world.time.nowMs + ms),
      });
    }
    return new VirtualClients(world, planned, opened, world.servers.slice(0, strategy.topology.nodes));
  }

  get nowMs(): number {
    return this.world.time.nowMs;
  }

  /** Advances the simulated clock until the promise is settled, and returns its result. */
  settled<T>(work: Promise<T>): Promise<T> {
    return this.world.settled(work);
  }

  passed(ms: number): Promise<void> {
    return this.settled(new Promise((resolve) => void this.world.time.schedule(ms, null, resolve)));
  }

  /**
   * Sends a command to a server, and returns the last line of the reply. Returns '' for a nil reply or an empty array.
   */
  ask(server: Network, ...words: readonly (string | number)[]): string {
    const last = server
      .call(...words)
      .trimEnd()
      .split('\r\n')
      .at(-1)!;
    return last === '$-1' || last === '*0' ? '' : last.replace(/^[:+]/, '');
  }

  /** Returns the keys that should have been deleted. */
  keysLeft(): readonly string[] {
    const names = this.servers.flatMap((server) => server.keys()).map(({ name }) => name);
    return leftoverKeys(names, this.planned.design.redisKeys ?? {});
  }

  async close(): Promise<void> {
    await this.world.end();
    this.world.close();
  }
}

export function granted(outcome: AcquireOutcome): Grant {
  if (outcome.kind !== 'granted') throw new Error(`expected a grant, but the outcome was: ${outcome.kind}`);
  return outcome.grant;
}
