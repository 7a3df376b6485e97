/** Data for the interactive page "Charge the customer twice", which illustrates the debate about Redlock's safety. */
import type { PaymentChoice, PaymentStory } from './payment-choice.js';

export type DebateLock = 'redlock' | 'single' | 'failover';

export interface DebateChoice extends PaymentChoice {
  readonly lock: DebateLock;
}

/** The explanation that the page shows after the animation of a trace. */
export interface DebateVerdict {
  readonly title: string;
  readonly reason: string;
  /** Link to the published text that describes this scenario. Null if there is none. */
  readonly source: { readonly name: string; readonly url: string } | null;
  /** The lockbench command that reproduces this scenario on real servers. */
  readonly command: string;
}

export interface DebateStory extends PaymentStory {
  readonly verdict: DebateVerdict;
}

/** The simulated traces for all choices on the page. `choiceKey` returns the key for a choice. */
export type DebateStories = Readonly<Record<string, DebateStory>>;

export function choiceKey({ lock, worker, server, checksTokens }: DebateChoice): string {
  return [lock, worker, server, checksTokens ? 'tokens' : 'all'].join('.');
}
