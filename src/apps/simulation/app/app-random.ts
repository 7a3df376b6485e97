/** Gives each call its own seeded random numbers, so that it draws the same ones in every test case. */
import { randomFillSync } from 'node:crypto';
import { seededRandom, type Random } from '../../../base/random.js';
import type { Replacements } from '../../../verify/virtual-time/replacements.js';
import { installRandom } from '../../../verify/virtual-time/virtual-globals.js';
import type { AppTime } from './app-time.js';
import type { Owner } from './protocol.js';

/** A library that asks for more bytes fills a pool for later calls. Seeded pools would repeat each other's ids. */
const mostSeededBytes = 64;

export class AppRandom {
  /** Numbers and bytes have separate streams, so that the delay of a retry does not change an id. */
  readonly #calls = new Map<Owner, { readonly numbers: Random; readonly bytes: Random; draws: number }>();

  install(globals: Replacements, time: AppTime): void {
    const [realRandom, realFill] = [Math.random, randomFillSync];
    const streamOf = (kind: 'numbers' | 'bytes'): Random | undefined => {
      const call = this.#calls.get(time.current.number);
      if (call !== undefined) call.draws += 1;
      return call?.[kind];
    };
    installRandom(
      globals,
      time,
      () => (streamOf('numbers') ?? realRandom)(),
      (bytes) => {
        const random = bytes.length > mostSeededBytes ? undefined : streamOf('bytes');
        if (random === undefined) realFill(bytes);
        else bytes.set(bytes.map(() => 256 * random()));
      },
    );
  }

  seed(owner: Owner, seed: string): void {
    this.#calls.set(owner, { numbers: seededRandom(0, seed), bytes: seededRandom(1, seed), draws: 0 });
  }

  drawsOf(owner: Owner): number {
    return this.#calls.get(owner)?.draws ?? 0;
  }

  forget(): void {
    this.#calls.clear();
  }
}
