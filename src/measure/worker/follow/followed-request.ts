/** The steps of one request for an adapter's lock, from its call to the end of its release. */
import type { Command, Reply } from '../../../backends/shared/conversation.js';
import { isRefusal } from '../../../backends/shared/exchange-text.js';
import { nowNs } from '../../../base/clock.js';

type Stack = Pick<Error, 'stack'>;

export interface Step {
  /** `retry` is lockbench's pause between two attempts. A `gap` is time that no other step accounts for. */
  readonly kind: 'command' | 'pool' | 'connect' | 'sleep' | 'retry' | 'job' | 'gap';
  /** Equal for steps that are probably repeats of each other. It is never shown. */
  readonly name: string;
  readonly startNs: number;
  readonly isInRelease: boolean;
  /** The time of this step and its repeats. Null while it runs. */
  tookNs: number | null;
  count: number;
  stack?: Stack | undefined;
  /** Decodes the commands, which is too slow to do for each request. */
  read?: () => { readonly backend: 'redis' | 'postgres'; readonly commands: readonly Command[] };
  reply?: Reply | undefined;
  /** The error of the attempt before a retry. */
  error?: unknown;
  /** Only for a statement that was given to a pool: whether the pool has passed it to a connection. */
  isSent?: boolean;
}

/** Beyond this many steps, a step only adds to the count of an earlier one like it. */
const mostSeparateSteps = 24;
const mostSteps = 60;
const shortestGapNs = 5e6;

export class FollowedRequest {
  readonly startNs = nowNs();
  readonly steps: Step[] = [];
  /** The number of steps that did not fit. */
  omitted = 0;
  /** The time until the request got the lock or was first refused. Infinity before that. */
  firstAttemptNs = Infinity;
  /** The time until the acquire returned. Infinity before that. */
  waitNs = Infinity;
  endNs: number | null = null;
  stage: 'acquire' | 'job' | 'release' = 'acquire';
  hasReleaseSent = false;
  /** The error that the acquire or the release has thrown. */
  failure: { readonly error: unknown } | null = null;
  #running = 0;
  /** The end of the latest step. */
  #idleSinceNs = this.startNs;
  /** The pause or the job that lockbench itself is running. */
  #own: Step | null = null;
  #timer: { readonly step: Step; readonly isPending: () => boolean } | null = null;

  /** @param stackFor Returns the stack of a new step, if the rate of requests allows that. */
  constructor(
    readonly key: number,
    private readonly stackFor: (request: FollowedRequest) => Stack | undefined,
  ) {}

  /** False once the request has ended. A connection that it has opened still runs in its async context. */
  get isOpen(): boolean {
    return this.endNs === null;
  }

  /** A timer is a sleep only if nothing else runs. Otherwise it is a timeout, a renewal, or lockbench's own. */
  get maySleep(): boolean {
    return this.#running === 0 && this.isOpen;
  }

  #stepOf(kind: Step['kind'], name: string, startNs = nowNs()): Step {
    return { kind, name, startNs, isInRelease: this.stage === 'release', tookNs: null, count: 1 };
  }

  #add(step: Step): void {
    const gapNs = step.startNs - this.#idleSinceNs;
    if (this.#running === 0 && gapNs >= shortestGapNs) this.#addGap(gapNs);
    this.#running += 1;
    this.#store(step);
  }

  /** The latest steps say where a request has stopped, so a full list loses one from its middle. */
  #store(step: Step): void {
    if (this.steps.push(step) > mostSteps) this.omitted += this.steps.splice(mostSeparateSteps, 1)[0].count;
  }

  #addGap(tookNs: number): void {
    const gap = this.#stepOf('gap', 'gap', this.#idleSinceNs);
    gap.tookNs = tookNs;
    this.#store(gap);
    this.#fold(gap);
  }

  begin(kind: Step['kind'], name: string = kind): Step {
    const step = this.#stepOf(kind, name);
    this.#add(step);
    return step;
  }

  /** Call this after the command was sent, so that the time for the stack passes while the server works. */
  locate(step: Step): void {
    const isLong = this.steps.length > mostSeparateSteps;
    const earlier = isLong ? this.steps.find(({ name, stack }) => name === step.name && stack) : undefined;
    step.stack ??= earlier?.stack ?? this.stackFor(this);
  }

  end(step: Step, reply?: Reply): void {
    if (step.tookNs !== null || !this.isOpen) return;
    this.#idleSinceNs = nowNs();
    this.#running -= 1;
    step.tookNs = this.#idleSinceNs - step.startNs;
    step.reply = reply;
    if (reply !== undefined && isNo(reply)) this.#endFirstAttempt();
    this.#fold(step);
  }

  #fold(step: Step): void {
    const at = this.steps.length > mostSeparateSteps ? this.steps.lastIndexOf(step) : -1;
    const first = at < 0 ? step : this.steps.find((one) => one.tookNs !== null && isRepeat(one, step));
    if (first === undefined || first === step) return;
    first.count += 1;
    first.stack ??= step.stack;
    first.tookNs = Number(first.tookNs) + Number(step.tookNs);
    this.steps.splice(at, 1);
  }

  #endFirstAttempt(): void {
    if (this.firstAttemptNs === Infinity) this.firstAttemptNs = nowNs() - this.startNs;
  }

  /** Notes a timer, and returns the function to call when it fires. A timer that is cancelled leaves no step. */
  setsTimer(isPending: () => boolean): () => void {
    const step = this.#stepOf('sleep', 'sleep');
    this.locate(step);
    this.#timer = { step, isPending };
    return () => {
      if (!this.maySleep || this.#idleSinceNs > step.startNs) return;
      this.#add(step);
      this.end(step);
    };
  }

  /** @param error What the attempt has thrown. Undefined if it was refused. */
  pauses(error: unknown): void {
    this.#endFirstAttempt();
    this.#own = this.begin('retry', error === undefined ? 'retry' : 'retry after an error');
    this.#own.error = error;
  }

  /** Ends lockbench's pause, or the job. */
  resumes(): void {
    if (this.#own !== null) this.end(this.#own);
    this.#own = null;
  }

  answered(isGranted: boolean): void {
    this.resumes();
    this.#endFirstAttempt();
    this.waitNs = nowNs() - this.startNs;
    if (!isGranted) return;
    this.stage = 'job';
    this.#own = this.begin('job');
  }

  releases(): void {
    this.resumes();
    this.stage = 'release';
  }

  close(): void {
    const ns = nowNs();
    if (this.#running === 0 && ns - this.#idleSinceNs >= shortestGapNs) this.#addGap(ns - this.#idleSinceNs);
    this.endNs = ns;
  }

  /** Returns the steps. An open request in which no step runs gets its pending timer, or a gap, as the last one. */
  stepsSoFar(): readonly Step[] {
    if (!this.maySleep) return this.steps;
    const timer = this.#timer;
    const isAsleep = timer !== null && timer.step.startNs >= this.#idleSinceNs && timer.isPending();
    return [...this.steps, isAsleep ? timer.step : this.#stepOf('gap', 'gap', this.#idleSinceNs)];
  }
}

/** A script replies 0 to refuse. So may other commands, which then only end the first attempt too early. */
function isNo(reply: Reply): boolean {
  if (reply.kind === 'error') return reply.code !== 'NOSCRIPT';
  return reply.kind === 'value' ? reply.value === '0' : isRefusal(reply);
}

function isRepeat(one: Step, other: Step): boolean {
  if (one.name !== other.name || one.isInRelease !== other.isInRelease) return false;
  if (one.reply === undefined || other.reply === undefined) return one.reply === other.reply;
  return one.reply.kind === other.reply.kind && isNo(one.reply) === isNo(other.reply);
}
