/** Samples the client connections of a lock during a phase, to find their peak. */
import type { RoundSpec } from '../round-spec.js';

/** Listing connections costs the server CPU time, so it happens only this often, in ms. */
const sampleEveryMs = 500;

export class ConnectionWatch {
  #peak: number | null = null;
  #nextNs = 0;
  #sample = Promise.resolve();

  constructor(private readonly spec: Pick<RoundSpec, 'servers' | 'phase' | 'isComparison'>) {}

  look(atNs: number): void {
    const { phase, isComparison } = this.spec;
    if (atNs < this.#nextNs || phase === 'free' || isComparison === true) return;
    this.#nextNs = atNs + sampleEveryMs * 1e6;
    this.#sample = this.#count();
  }

  /** Returns the peak. Null if the connections were not counted. */
  async end(): Promise<number | null> {
    await this.#sample;
    return this.#peak;
  }

  async #count(): Promise<void> {
    const count = (await this.spec.servers.connections?.count()) ?? null;
    // A lock that connects only briefly can fall between all samples, so 0 would be wrong.
    if (count !== null && count > (this.#peak ?? 0)) this.#peak = count;
  }
}
