/** Starts faults at their planned times, and undoes them afterwards. Records whether each fault had an effect. */
import type { Fault, FaultPlan, FaultRecord, FaultServer, InjectedFault } from '../../contract/index.js';
import { delay, backgroundDelay, nowMs, sleep } from '../../base/clock.js';
import { patienceMs } from '../../rules/fault-times.js';
import { openLabs, type PreparedFault, type FaultRun, type World } from './fault-lab.js';
import { whyTooLateToAsk } from './lost-lock.js';
import { whyMissed } from './missed-event.js';
import { stallOf, stallResultOf, whyNoTakeover } from './pause.js';
import type { Observer } from '../../base/observer.js';
import type { CompletedFault, FaultRecordBase } from './completed-fault.js';
import { errorText } from '../../base/error-text.js';
import { longestSleepMs } from '../../rules/retry-name.js';

/** A fault may always wait for its trigger event for this share of the remaining time. The rest shows its effect. */
const patienceShare = 0.5;
/** Time in ms that a run needs after a fault, in addition to two TTLs. */
const settlingMs = 1000;
const healthyLimitMs = 3000;
const endLimitMs = 3000;
const pollMs = 20;

interface Running {
  readonly result: Promise<CompletedFault>;
  /**
   * Some faults force a client to keep holding its lock. Returns that client, if any. Call this at the end of the
   * measurement, because the client may hold the lock for longer than the fault lasts.
   */
  kept(): Pick<CompletedFault, 'kept'> & Pick<FaultRecord, 'keptInside'>;
}

export class FaultSchedule {
  readonly #prepared: readonly PreparedFault[];
  readonly #running: Running[] = [];
  readonly #tooLate: Promise<void>;

  constructor(
    private readonly world: World,
    faults: readonly Fault[],
    private readonly observer: Observer,
  ) {
    this.#prepared = openLabs(world, faults);
    this.#tooLate = new Promise((resolve) =>
      world.ending.onCancel(() => void backgroundDelay(endLimitMs).then(resolve)),
    );
  }

  async prepare(): Promise<void> {
    for (const { fault, createRun } of this.#prepared)
      if (fault.prepare !== undefined) await fault.prepare((await createRun(0, 0)).lab);
  }

  /**
   * Schedules all faults.
   * @param openMs Start of the measurement, on the clock of `nowMs`.
   * @param closeMs Planned end of the measurement, on the same clock.
   */
  start(openMs: number, closeMs: number): void {
    for (const prepared of this.#prepared) {
      let run: FaultRun | null = null;
      const result = this.#run(prepared, openMs, closeMs, (opened) => (run = opened));
      const kept: Running['kept'] = () => {
        const holder = run?.kept() ?? null;
        if (holder === null) return { keptInside: null };
        const { name, key, contender } = holder;
        const fromMs = holder.fromMs - openMs;
        const untilMs = Math.min(holder.untilMs ?? closeMs, closeMs) - openMs;
        return { keptInside: { name, fromMs, untilMs }, kept: { key: Number(key), contender, fromMs, untilMs } };
      };
      this.#running.push({ result, kept });
    }
  }

  /**
   * Undoes all faults that are still active, and returns a record of each fault. Call this function at the end of the
   * measurement.
   */
  async end(): Promise<readonly CompletedFault[]> {
    this.world.ending.cancel();
    const all = await Promise.all(this.#running.map(({ result }) => result));
    return all.map((result, i) => {
      const { keptInside, ...kept } = this.#running[i].kept();
      return { ...result, ...kept, record: { ...result.record, keptInside } };
    });
  }

  /** Adds what became of the client that an effective fault has stalled. */
  async #stallsOf(
    record: FaultRecordBase,
    strike: InjectedFault,
    plan: FaultPlan,
    openMs: number,
  ): Promise<Omit<CompletedFault, 'preparationStartMs'>> {
    const { outlastedStallMs, sleep: stall } = await stallResultOf(strike, plan, openMs);
    const leaseEndMs = (strike.pausedHolder?.validUntilMs ?? Infinity) - openMs;
    const stalled = strike.stalledClient && (await stallOf(strike.stalledClient, openMs));
    return {
      record: outlastedStallMs === undefined ? record : { ...record, outlastedStallMs },
      ...(stalled && { stall: { ...stalled, isAcquiring: strike.pausedHolder === undefined } }),
      ...(stall && { sleep: stall, whyNoTakeover: whyNoTakeover({ ...stall, leaseEndMs }, plan, this.world) }),
    };
  }

  async #run(
    { fault, plan, createRun }: PreparedFault,
    openMs: number,
    closeMs: number,
    onOpen: (run: FaultRun) => void,
  ): Promise<CompletedFault> {
    const { ending } = this.world;
    const empty = this.#emptyRecord(fault, plan);
    await sleep(openMs + plan.startMs - nowMs(), ending);
    if (ending.cancelled) return { record: empty, preparationStartMs: plan.startMs };
    const { eventTimeoutMs, neededMs } = this.#timeLimits(plan, closeMs - nowMs());
    const preparationStartMs = nowMs() - openMs;
    const opened = await createRun(eventTimeoutMs, closeMs - nowMs()).catch(errorText);
    if (typeof opened === 'string')
      return { record: { ...empty, whyNoEffect: failedBecause(opened) }, preparationStartMs };
    const { lab, undo } = opened;
    onOpen(opened);
    const base = { ...empty, servers: namesOf(lab.targets), ...(lab.zone !== undefined && { zone: lab.zone }) };
    try {
      const isEmptyZone = lab.zone !== undefined && lab.targets.length === 0;
      const strike = isEmptyZone ? inEmptyZone(lab.zone) : await this.#withinRun(() => fault.strike(lab, plan.options));
      this.#announce(plan, strike);
      if (fault.instant !== true) await this.#waitForEnd(strike, plan);
      const whyNoEffect = await this.#withinRun(() => strike.probe()).catch(
        (error: unknown) => `lockbench could not check whether the fault had an effect: ${errorText(error)}`,
      );
      const whyNotHealed = await undo.run();
      const healedMs = nowMs() - openMs;
      const record: FaultRecordBase = {
        ...base,
        servers: strike.hit === undefined ? base.servers : namesOf(strike.hit),
        clients: opened.clients(),
        startedMs: strike.atMs - openMs,
        healedMs: fault.instant === true ? strike.atMs - openMs : healedMs,
        effective: whyNoEffect === null,
        whyNoEffect,
        whyNotHealed,
        steps: (strike.steps ?? []).map(({ server, ...step }) => {
          return { ...step, atMs: step.atMs - openMs, server: server?.name ?? null };
        }),
        lost: namesOf(strike.lost ?? []),
        emptied: namesOf(strike.emptied ?? []),
        ...(strike.restartedMs !== undefined && { restartedMs: strike.restartedMs - openMs }),
        what: strike.what,
        unhealthy: await this.#unhealthyServers(fault),
      };
      const limits = { claims: lab.claims, ttlMs: lab.ttlMs, retryMaxMs: longestSleepMs(this.world.strategy), closeMs };
      const stalls = record.effective ? await this.#stallsOf(record, strike, plan, openMs) : { record };
      const lostInFailover = lab.topology.replicas > 0 && record.lost.length > 0 ? strike.takeover : undefined;
      return {
        ...stalls,
        preparationStartMs,
        whyUntested: whyTooLateToAsk(strike, limits),
        ...(lostInFailover && { promotedMs: lostInFailover.backMs - openMs }),
      };
    } catch (error) {
      const whyNoEffect = failedBecause(whyMissed(error, { ...this.world.plan, neededMs }) ?? errorText(error));
      const whyNotHealed = await undo.run();
      return {
        record: { ...base, whyNoEffect, whyNotHealed, unhealthy: await this.#unhealthyServers(fault) },
        preparationStartMs,
      };
    }
  }

  /** Returns how long a fault waits for its event, and the duration that it would need if the run cuts that short. */
  #timeLimits(
    { nth, startMs, durationMs }: FaultPlan,
    leftMs: number,
  ): { eventTimeoutMs: number; neededMs: number | null } {
    const { plan, strategy } = this.world;
    // After another fault, the next acquire may have to wait until the lease of a lost holder has expired.
    const blockedMs = plan.faults.length > 1 ? plan.ttlMs : 0;
    const wantedMs = patienceMs({ ...plan, retryMaxMs: longestSleepMs(strategy) }, nth) + blockedMs;
    const effectMs = (durationMs ?? 0) + 2 * plan.ttlMs + settlingMs;
    const eventTimeoutMs = Math.min(wantedMs, Math.max(leftMs * patienceShare, leftMs - effectMs));
    return { eventTimeoutMs, neededMs: eventTimeoutMs < wantedMs ? startMs + wantedMs + effectMs : null };
  }

  #announce(plan: FaultPlan, strike: InjectedFault): void {
    this.observer.event?.(`${this.world.strategy.label}: fault ${plan.name}: ${strike.what}`);
    this.world.onInjected?.(plan, strike);
  }

  #emptyRecord(fault: Fault, { name, startMs, event }: FaultPlan): FaultRecordBase {
    return {
      name,
      servers: [],
      clients: [],
      intendedMs: startMs,
      event,
      startedMs: null,
      healedMs: null,
      effective: false,
      whyNoEffect: 'the run ended before the planned start of the fault',
      whyNotHealed: null,
      breaksClocks: fault.breaksClocks === true,
      steps: [],
      lost: [],
      emptied: [],
      keptInside: null,
      what: '',
      unhealthy: [],
      round: this.world.round,
    };
  }

  async #waitForEnd({ lasts }: InjectedFault, { durationMs }: FaultPlan): Promise<void> {
    const { ending } = this.world;
    const untilTheEnd = new Promise<void>((resolve) => ending.onCancel(resolve));
    const itself = lasts?.catch(() => {});
    await Promise.race([itself ?? (durationMs === null ? untilTheEnd : sleep(durationMs, ending)), this.#tooLate]);
  }

  /** Runs `work` with a timeout. The timeout expires a few seconds after the end of the run. */
  #withinRun<T>(work: () => Promise<T>): Promise<T> {
    const ended = this.#tooLate.then(() => {
      throw new Error('the run ended before the fault was complete. Use a longer --duration');
    });
    return Promise.race([Promise.resolve().then(work), ended]);
  }

  async #unhealthyServers({ hits }: Fault): Promise<readonly string[]> {
    if (hits === 'contender') return [];
    const untilMs = nowMs() + healthyLimitMs;
    for (;;) {
      const { controls } = this.world.servers;
      const alive = await Promise.all(controls.map((server) => server.isAlive()));
      const silent = controls.filter((_, i) => !alive[i]).map(({ name }) => name);
      if (silent.length === 0 || nowMs() > untilMs) return silent;
      await delay(pollMs);
    }
  }
}

/** The loss of a zone without servers is a valid result: the design does not depend on that zone. */
function inEmptyZone(zone: number): InjectedFault {
  return { what: `zone ${zone} has no server of this lock`, atMs: nowMs(), probe: () => Promise.resolve(null) };
}

function namesOf(servers: readonly FaultServer[]): readonly string[] {
  return servers.map(({ name }) => name);
}

function failedBecause(why: string): string {
  return `lockbench could not inject the fault, because ${why}`;
}
