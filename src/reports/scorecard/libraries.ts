/** Lists npm libraries that implement the recommended lock designs, with their known bugs from `lockbench conform`. */
import type { TopologyKind } from '../../contract/index.js';

/** Maps the name of a conformance test to the bug that the test detects. */
export const faultOfCase = {
  'does-not-grant-after-late-answers': 'can return an expired lock',
  'lease-ends-before-key-expires': 'trusts its lease a little too long',
  'recovers-when-nobody-gets-a-quorum': 'blocks itself after a split vote',
  'lost-answer-leaves-no-key': 'leaves its key after a lost answer',
  'keeps-waiting-while-a-server-restarts': 'fails while a server restarts',
} as const;

export interface Library {
  /** The library's name for `--strategy`. */
  readonly name: string;
  readonly topology: TopologyKind;
  /** The most important conformance tests that the library fails. Must match results/published/libraries.md. */
  readonly fails: readonly (keyof typeof faultOfCase)[];
}

export const libraries: readonly Library[] = [
  { name: 'redis-semaphore', topology: 'single', fails: ['does-not-grant-after-late-answers'] },
  {
    name: 'simple-redis-mutex',
    topology: 'single',
    fails: ['does-not-grant-after-late-answers', 'keeps-waiting-while-a-server-restarts'],
  },
  { name: 'redlock-v4', topology: 'quorum', fails: ['lost-answer-leaves-no-key'] },
  { name: 'redlock-universal', topology: 'quorum', fails: ['lease-ends-before-key-expires'] },
  {
    name: 'redlock-v5',
    topology: 'quorum',
    fails: ['does-not-grant-after-late-answers', 'recovers-when-nobody-gets-a-quorum'],
  },
];
