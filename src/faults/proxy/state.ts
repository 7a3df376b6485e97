import type { LinkState, LinkMode } from '../../contract/index.js';
import type { Random } from '../../base/random.js';
import { after } from '../../base/clock.js';

export interface ProxyState {
  readonly requests: LinkMode;
  readonly replies: LinkMode;
  /** Additional delay of requests. A new value does not change the delay of requests that are already waiting. */
  readonly requestDelayMs: number;
  readonly replyDelayMs: number;
  /**
   * Maximum random delay, which is added to the fixed delay. The data of a connection always stays in the original
   * order.
   */
  readonly jitterMs: number;
  /** Whether the proxy closes new connections immediately. */
  readonly refuse: boolean;
}

export const clearState: ProxyState = {
  requests: 'pass',
  replies: 'pass',
  requestDelayMs: 0,
  replyDelayMs: 0,
  jitterMs: 0,
  refuse: false,
};

export function fromLinkState({ delayMs, ...rest }: Partial<LinkState>): Partial<ProxyState> {
  return delayMs === undefined ? rest : { ...rest, requestDelayMs: delayMs, replyDelayMs: delayMs };
}

export interface DirectionState {
  readonly passage: LinkMode;
  readonly delayMs: number;
  readonly jitterMs: number;
}

export function requestsOf({ requests, requestDelayMs, jitterMs }: ProxyState): DirectionState {
  return { passage: requests, delayMs: requestDelayMs, jitterMs };
}

export function repliesOf({ replies, replyDelayMs, jitterMs }: ProxyState): DirectionState {
  return { passage: replies, delayMs: replyDelayMs, jitterMs };
}

export interface Latency {
  readonly delayMs: number;
  readonly jitterMs: number;
}

export class ProxyDirection {
  /** Number of data chunks that a fault has delayed, held, dropped or truncated. */
  touched = 0;
  state: DirectionState = { passage: 'pass', delayMs: 0, jitterMs: 0 };

  /** @param permanent Latency that always applies, even without a fault. */
  constructor(
    public permanent: Latency,
    private readonly random: Random,
    public timer: typeof after = after,
  ) {}

  get isTouching(): boolean {
    const { passage, delayMs, jitterMs } = this.state;
    return passage !== 'pass' || delayMs > 0 || jitterMs > 0;
  }

  drawDelayMs(): number {
    const jitterMs = this.permanent.jitterMs + this.state.jitterMs;
    const leastMs = this.permanent.delayMs + this.state.delayMs;
    return jitterMs === 0 ? leastMs : leastMs + jitterMs * this.random();
  }
}
