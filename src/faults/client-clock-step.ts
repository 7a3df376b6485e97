/**
 * Sets the wall clock of the clients back. A client that measures its lease with the wall clock then uses the lock
 * after the lease has ended.
 */
import type { Fault } from '../contract/index.js';

interface StepOptions {
  readonly by: number;
}

/** By default, the clock is set back by twice the lease duration (TTL). */
const defaultTtls = 2;
/** If the clock moves by less than this share of the requested step, the fault counts as ineffective. */
const minShare = 0.5;

export default {
  name: 'client-clock-step',
  help: 'sets the wall clock of all clients back',
  hits: 'contender',
  defaultTarget: '',
  breaksClocks: true,
  options: {
    by: {
      kind: 'duration',
      default: 0,
      minMs: 0,
      maxMs: 86_400_000,
      help: 'how far to set the clock back, such as 5s; 0 means twice the --ttl',
    },
  },
  scorecard: { predictions: [{ outcome: 'held', why: 'These locks measure their leases with a monotonic clock.' }] },
  needs: {},
  async strike(lab, { by }) {
    const stepMs = by === 0 ? lab.ttlMs * defaultTtls : by;
    lab.onHeal(() => lab.contenders.stepWallClock(stepMs));
    const atMs = lab.nowMs();
    const movedMs = await lab.contenders.stepWallClock(-stepMs);
    return {
      what: `lockbench set the wall clock of all clients back by ${stepMs} ms`,
      atMs,
      probe: () =>
        Promise.resolve(
          movedMs <= -stepMs * minShare
            ? null
            : `the clocks should have moved by ${-stepMs} ms, but they moved by ${Math.round(movedMs)} ms`,
        ),
    };
  },
} satisfies Fault<StepOptions>;
