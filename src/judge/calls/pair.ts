/**
 * A pair of calls and its sequential runs, in which one call runs after the other. `Pair` compares each concurrent run
 * with the sequential ones, and confirms a suspected problem before it becomes a finding.
 */
import { delay, nowMs } from '../../base/clock.js';
import { isCallMistake } from '../../contract/finding-names.js';
import type { CallPlan } from '../../contract/index.js';
import { Undecided } from './gates/gate.js';
import type { Player, PlayOptions } from './player.js';
import type { Run } from './record.js';
import { deservesRetry } from './retry.js';
import type { Noise } from './rule/noise.js';
import { bothOrders, judgePair } from './rule/rule.js';
import type { Suspicion } from './rule/suspicion.js';
import type { CallStory } from './story.js';

/** A suspected problem that replays have confirmed. The steps of `run` include their source lines. */
export interface Confirmed {
  readonly story: CallStory;
  readonly run: Run;
  readonly suspicion: Suspicion;
  /** A run of one call, with source lines. Only set for a crowd, and for the holder in an exhausted pool. */
  readonly alone?: Run;
  /** True if the calls ran one after the other. */
  readonly isInTurn?: true;
}

/** Time in ms between two runs that are compared. It is over a second, so that timestamps in whole seconds differ. */
const apartMs = 1100;

export const twoWays = (what: string, where: string): Undecided =>
  new Undecided(
    `${what} ends in two ways from the same rows and keys, which shows in ${where}. The app may keep something in memory. Turn that off for the test, or name it in ignore`,
  );

/** Plays and judges a story twice more. Returns null unless both replays give a suspicion with the same name. */
export async function replayed(
  story: CallStory,
  { name }: Suspicion,
  play: (options: PlayOptions) => Promise<Run>,
  judge: (run: Run) => Promise<Suspicion | null>,
): Promise<Confirmed | null> {
  if ((await judge(await play({})))?.name !== name) return null;
  const run = await play({ isTraced: true });
  const suspicion = await judge(run);
  return suspicion?.name === name ? { story, run, suspicion } : null;
}

export class Pair {
  readonly story: CallStory;
  readonly #orders = new Map<
    string,
    { run: Run; readonly options: PlayOptions; readonly atMs: number; isChecked: boolean }
  >();

  /** @param later Extra calls to run after a story, to reveal what it has left behind. */
  constructor(
    private readonly player: Player,
    private readonly noise: Noise,
    { calls, isOneProcess }: Pick<CallStory, 'calls' | 'isOneProcess'>,
    private readonly later: readonly CallPlan[],
  ) {
    this.story = { calls, isOneProcess, switches: [], fault: null };
  }

  async inOrder(order: readonly number[], hasLater = false): Promise<Run> {
    const key = `${order.join()} ${hasLater}`;
    if (!this.#orders.has(key)) {
      const options = { order, ...(hasLater && { later: this.later }) };
      const run = await this.player.play(this.story, options);
      if (run.hanging !== null && !hasLater)
        throw new Undecided(`${run.hanging} never ends, even if the calls run one after the other`);
      this.#orders.set(key, { run, options, atMs: nowMs(), isChecked: false });
    }
    return this.#orders.get(key)!.run;
  }

  /** Returns a finding if the user's `check` fails even when the calls run one after the other. */
  async failedOrder(): Promise<Confirmed | null> {
    for (const order of bothOrders) {
      if ((await this.inOrder(order)).failedCheck === null) continue;
      const run = await this.player.stage.withoutTimeLimit(() =>
        this.player.play(this.story, { order, isTraced: true }),
      );
      const suspicion = { name: 'check-fails', atOnce: `fail the check: ${run.failedCheck}`, focus: [] } as const;
      const story = { ...this.story, switches: order[0] === 0 ? [] : [{ caller: 0, step: 0 }] };
      if (run.failedCheck !== null) return { story, run, suspicion, isInTurn: true };
    }
    return null;
  }

  deservesRetry(run: Run): Promise<boolean> {
    return deservesRetry(run, this.noise, () => this.inOrder([0]));
  }

  judge(story: CallStory, run: Run): Promise<Suspicion | null> {
    return judgePair(run, {
      noise: this.noise,
      postgres: this.player.stage.servers.postgres,
      inOrder: (order, hasLater) => this.inOrder(order, hasLater),
      withLater: () => this.player.play(story, { later: this.later }),
    });
  }

  /** Repeats each sequential run that was used so far, later and more slowly. Values that differ count as noise. */
  async #checkOrders(): Promise<void> {
    for (const order of [...this.#orders.values()].filter(({ isChecked }) => !isChecked)) {
      await delay(Math.max(0, order.atMs + apartMs - nowMs()));
      const again = await this.player.play(this.story, { ...order.options, idleMs: apartMs });
      const unstable = this.noise.learn(order.run, again);
      if (unstable !== null) throw twoWays('one order of the calls', unstable);
      await this.noise.learnSequences(order.run, () =>
        this.player.play(this.story, { ...order.options, shiftsSequences: true }),
      );
      order.isChecked = true;
    }
  }

  /**
   * Confirms the problem in `run` by replays. Returns null if it came only from values that differ between runs.
   * @param isCareful True to throw `Undecided` if a replay does not show a mistake again. False returns null instead,
   * because a finding that does not count as a mistake should not make the search undecided.
   */
  async confirm(story: CallStory, run: Run, isCareful: boolean): Promise<Confirmed | null> {
    const play = (options: PlayOptions): Promise<Run> => this.player.play(story, options);
    await this.#checkOrders();
    const suspicion = await this.judge(story, run);
    if (suspicion === null) return null;
    // Learns noise from a replay too, because some values are written only in this story. This needs a replay with the
    // same steps, because otherwise a difference may be the race itself.
    const again = await play({});
    const stepsOf = ({ steps }: Run): string => steps.map(({ caller, access }) => `${caller}${access.verb}`).join();
    if (stepsOf(again) === stepsOf(run)) {
      this.noise.learn(run, again);
      await this.noise.learnSequences(run, () => play({ shiftsSequences: true }));
    }
    const left = await this.judge(story, run);
    if (left === null) return null;
    const confirmed = await replayed(story, left, play, (one) => this.judge(story, one));
    const isGrave = isCareful && isCallMistake(left.name);
    if (confirmed === null && isGrave) throw new Undecided('a story that had failed passed when it was played again');
    if (confirmed?.run.hasBackground === true && left.name === 'race' && !(await this.inOrder([0, 1])).hasBackground)
      throw new Undecided('work in the background of the app wrote during a story');
    return confirmed;
  }
}
