/** One benchmark in virtual time: contenders use a lock under given conditions, and everything is recorded. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { nowNs } from '../../base/clock.js';
import type { Random } from '../../base/random.js';
import { leftoverKeys } from '../../base/run-keys.js';
import { replaced } from '../../../test-data/mutants/intercept.testing.js';
import {
  resourceOps,
  type History,
  type LockSession,
  type LockStrategy,
  type Plan,
  type ResourceRows,
  type StrategyPlan,
} from '../../contract/index.js';
import { readConflicts } from '../../measure/record/cell.js';
import { sumCounters } from '../../measure/record/counters.js';
import { allocateShared, controlOf, workerColumns, type SharedBuffers } from '../../measure/record/shared.js';
import { readHistory } from '../../measure/record/read-history.js';
import { connect, type Connection } from '../../measure/worker/connection.js';
import type { FromWorker, Port, WorkerReport, WorkerTask } from '../../measure/worker/protocol.js';
import { WorkerRound } from '../../measure/worker/work.js';
import type { Conditions } from './conditions.testing.js';
import { SimProcess } from './virtual-time.js';
import { virtualUrls, type World } from './world.js';
import { createTicket } from '../../measure/worker/ticket.js';
import { wholeRoundOf, workerPlanOf } from '../../rules/round-plan.js';

/** An unwritable path. It forces the workers to keep their records in memory. */
const nowhere = join(fileURLToPath(import.meta.url), 'records');

export interface Planned {
  readonly plan: Plan;
  readonly strategy: StrategyPlan;
  readonly design: LockStrategy;
}

interface GrantedToken {
  readonly atNs: number;
  readonly key: string;
  readonly fence: bigint;
}

export interface Recorded {
  readonly history: History;
  /** A copy of `history` for checking the order of fencing tokens. Its data operations are replaced by the tokens. */
  readonly withTokens: History;
  /** All commands that the servers have received, with their times. */
  readonly commands: readonly string[];
  /** True if every call such as `acquire` has returned, and no release is pending. */
  readonly isSettled: boolean;
}

export function between([least, most]: readonly [number, number], random: Random): number {
  return least + random() * (most - least);
}

export function taskOf({ plan, strategy }: Planned, shared: SharedBuffers, index: number): WorkerTask {
  const endpoints = virtualUrls(strategy.topology.nodes).map((url) => ({
    host: '127.0.0.1',
    port: Number(new URL(url).port),
    tls: false,
  }));
  return {
    index,
    plan: workerPlanOf(wholeRoundOf(plan)),
    strategy,
    endpoints,
    shared,
    historyFile: nowhere,
    resource: null,
    traceFile: null,
    logFile: null,
    hasClientClock: false,
    measurement: 'chosen',
    round: 1,
  };
}

export class VirtualRun {
  readonly #shared: SharedBuffers;
  readonly #commands: string[] = [];
  readonly #tokens: GrantedToken[] = [];
  readonly #reports: WorkerReport[] = [];
  readonly #workers: { readonly process: SimProcess; readonly round: WorkerRound }[] = [];
  readonly #failures: unknown[] = [];
  #ready = 0;
  #isEnding = false;

  constructor(
    private readonly world: World,
    private readonly planned: Planned,
    private readonly conditions: Conditions,
  ) {
    this.#shared = allocateShared(planned.plan);
  }

  async toEnd(): Promise<Recorded> {
    const { world } = this;
    const { plan, design } = this.planned;
    const { window } = controlOf(this.#shared);
    window.set([Infinity, Infinity, 0]);
    this.#watchServers();
    for (let index = 0; index < plan.workers; index += 1) this.#start(index);
    await this.#until(() => this.#ready === plan.workers);
    const openNs = world.time.nowMs * 1e6;
    window.set([openNs, openNs + plan.durationMs * 1e6]);
    this.#cause();
    this.#trace({ kind: 'go', windowNs: [window[0]!, window[1]!] });
    world.time.schedule(plan.durationMs, null, () => {
      this.#heal();
      this.#trace({ kind: 'stop' });
    });
    const hasEnded = await this.#until(() => this.#reports.length === plan.workers);
    const keys = world.servers
      .slice(0, this.planned.strategy.topology.nodes)
      .flatMap((server) => server.keys())
      .map(({ name }) => name);
    await world.end();
    const history = this.#history(
      this.conditions.deathAtGrant === undefined ? leftoverKeys(keys, design.redisKeys ?? {}) : [],
    );
    return {
      history,
      withTokens: { ...history, resource: { kind: 'server', rows: readsWith(this.#tokens) } },
      commands: this.#commands,
      isSettled:
        hasEnded &&
        this.#reports.every(
          ({ errors, unsettled, stillWaiting }) => unsettled + stillWaiting === 0 && errors['HUNG'] === undefined,
        ),
    };
  }

  async #until(isOver: () => boolean): Promise<boolean> {
    const answer = await this.world.run(() => this.#failures.length > 0 || isOver());
    if (this.#failures.length > 0) throw new Error('a worker has failed', { cause: this.#failures[0] });
    return answer;
  }

  #start(index: number): void {
    const process = new SimProcess(index);
    const task = taskOf(this.planned, this.#shared, index);
    this.world.time.runIn(process, () => {
      const round = new WorkerRound(task, this.#portOf(process));
      this.#workers.push({ process, round });
      const running = round.run(
        connect(task, this.planned.design).then((connection) => this.#recordTokens(connection)),
      );
      void running.catch((error: unknown) => {
        if (!process.isDead) this.#failures.push(error);
      });
    });
  }

  #portOf(process: SimProcess): Port {
    const { time } = this.world;
    const send = (message: FromWorker): void => {
      if (message.kind === 'ready') this.#ready += 1;
      if (message.kind === 'done' || message.kind === 'crashed') this.#reports.push(message.report);
      if (message.kind === 'failed') this.#failures.push(message.error);
    };
    return {
      send,
      sendNow: send,
      currentCounters: () => null,
      block: (ms) => process.pauseUntil(time.nowMs + ms),
      killProcess: () => {
        process.isDead = true;
        for (const server of this.world.servers) server.disconnect(process);
        throw new Error('the process has died');
      },
    };
  }

  /** Wraps `acquire` to record the fencing token of each grant, because the in-memory test data stores no tokens. */
  #recordTokens(connection: Connection): Connection {
    const { session } = connection;
    const acquire: LockSession['acquire'] = async (key, request) => {
      const outcome = await session.acquire(key, request);
      if (outcome.kind === 'granted' && outcome.grant.fence !== undefined)
        this.#tokens.push({ atNs: nowNs(), key, fence: outcome.grant.fence });
      return outcome;
    };
    return { ...connection, session: replaced(session, { acquire }) };
  }

  #trace(message: Parameters<WorkerRound['tell']>[0]): void {
    for (const { process, round } of this.#workers) this.world.time.runIn(process, () => round.tell(message));
  }

  #watchServers(): void {
    for (const server of this.world.servers)
      server.onCommand = ({ process, words }) =>
        this.#commands.push(`${this.world.time.nowMs} ${process.number} to ${server.number}: ${words.join(' ')}`);
  }

  #cause(): void {
    const { world, conditions } = this;
    const { delays, clockRates = [1], serverFaults = [], flushScriptsEveryMs, pauses, deathAtGrant } = conditions;
    const servers = world.servers.slice(0, this.planned.strategy.topology.nodes);
    for (const [index, server] of servers.entries()) {
      server.delays = { ...server.delays, ...delays };
      server.clockRate = clockRates[index % clockRates.length]!;
      server.interfere = (process) => ({ fate: this.#interfere(process) });
    }
    for (const { server, kind, atMs, forMs } of serverFaults)
      this.#later(atMs, () => {
        const target = servers[server % servers.length]!;
        const ms = between(forMs, world.random);
        if (kind === 'freeze') target.silentUntilMs = world.time.nowMs + ms;
        else target.restart(ms, kind === 'restart');
      });
    if (flushScriptsEveryMs !== undefined)
      this.#again(flushScriptsEveryMs, () => {
        servers[Math.floor(world.random() * servers.length)]!.server.forgetScripts();
        return 0;
      });
    for (const { process } of this.#workers)
      if (pauses?.everyMs) this.#again(pauses.everyMs, () => this.#pause(process, pauses.lengthMs));
    if (deathAtGrant !== undefined) {
      const { process, round } = this.#workers[0]!;
      const arm = {
        kind: 'arm',
        id: 1,
        ticket: createTicket(),
        event: 'granted',
        nth: deathAtGrant,
        action: { kind: 'crash' },
      } as const;
      world.time.runIn(process, () => round.tell(arm));
    }
  }

  #later(rangeMs: readonly [number, number], run: () => void): void {
    this.world.time.schedule(between(rangeMs, this.world.random), null, () => {
      if (!this.#isEnding) run();
    });
  }

  /**
   * Calls `run` repeatedly at random intervals in the range `everyMs`. Its return value is added to the next interval.
   */
  #again(everyMs: readonly [number, number], run: () => number): void {
    this.#later(everyMs, () => {
      const ms = run();
      this.#again([everyMs[0] + ms, everyMs[1] + ms], run);
    });
  }

  #pause(process: SimProcess, lengthMs: readonly [number, number]): number {
    const ms = between(lengthMs, this.world.random);
    process.pauseUntil(this.world.time.nowMs + ms);
    return ms;
  }

  #interfere(process: SimProcess): 'lose-command' | 'lose-answer' | null {
    const { lostCommands = 0, lostAnswers = 0, pauses } = this.conditions;
    if (this.#isEnding) return null;
    if (pauses !== undefined && this.world.random() < pauses.afterCommand) this.#pause(process, pauses.lengthMs);
    const chance = this.world.random();
    return chance < lostCommands ? 'lose-command' : chance < lostCommands + lostAnswers ? 'lose-answer' : null;
  }

  #heal(): void {
    this.#isEnding = true;
    for (const server of this.world.servers) {
      server.delays = { ...server.delays, slowShare: 0 };
      server.downUntilMs = 0;
    }
  }

  #history(keysLeft: readonly string[]): History {
    const reports = this.#reports;
    const shared = this.#shared;
    const { keys } = this.planned.plan;
    const [openNs, closeNs] = controlOf(shared).window;
    const stored = {
      history: {
        counters: sumCounters(shared.workers.map((worker) => workerColumns(worker).all)),
        cell: readConflicts(shared),
        waits: reports.flatMap(({ waits }) => waits),
        windowNs: [openNs!, closeNs!] as const,
        lost: [],
        keysLeft,
        silentServers: 0,
        unreachable: [],
        disturbances: [],
        doubts: [],
        standstillMs: 0,
        faults: [],
      },
      memory: {
        kind: 'memory' as const,
        believed: Array.from({ length: keys }, (_, key) =>
          reports.reduce((sum, { expectedUpdates }) => sum + expectedUpdates[key]!, 0),
        ),
        found: [...new Int32Array(shared.resource)],
      },
    };
    const kept = reports.flatMap(({ kept }, worker) => kept.map((from) => ({ name: `worker ${worker}`, from })));
    return readHistory(nowhere, stored, kept);
  }
}

/** Converts each fencing token to a read operation, because the check `fencing-order` takes operations as input. */
function readsWith(tokens: readonly GrantedToken[]): ResourceRows {
  const keys = [...new Set(tokens.map(({ key }) => key))];
  return {
    count: tokens.length,
    atNs: Float64Array.from(tokens, ({ atNs }) => atNs),
    key: Uint32Array.from(tokens, ({ key }) => keys.indexOf(key)),
    contender: new Uint16Array(tokens.length),
    grant: Uint32Array.from(tokens.keys()),
    op: new Uint8Array(tokens.length).fill(resourceOps.read),
    item: new Float64Array(tokens.length),
    value: new Float64Array(tokens.length),
    fence: BigInt64Array.from(tokens, ({ fence }) => fence),
  };
}
