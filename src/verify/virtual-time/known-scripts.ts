/**
 * Emulates the Lua script cache of a Redis server, so that each simulation starts with an empty cache. Flushing the
 * real cache would be slow, because the server would have to compile the scripts again.
 */
import { hashOf } from '../test-cases/recorder.js';
import { hasKeyCount, kindOf } from './command-kinds.js';

/** A hash that matches no script. Sending it makes the real server reply NOSCRIPT. */
const unknownHash = '0'.repeat(40);

export class KnownScripts {
  /** Hashes of the scripts that the real server has received, keyed by script source. */
  readonly #loaded = new Map<string, string>();
  /** The emulated script cache. Maps each hash to the source of its script. */
  #known = new Map<string, string>();

  get loadedCount(): number {
    return this.#loaded.size;
  }

  get knownCount(): number {
    return this.#known.size;
  }

  /** Empties the emulated script cache, as a server restart does. */
  forget(): void {
    this.#known.clear();
  }

  /** Returns a function that puts the emulated script cache back to its current state. */
  save(): () => void {
    const known = new Map(this.#known);
    return () => void (this.#known = known);
  }

  /**
   * Rewrites a command so that the real server's reply matches the emulated script cache. Most commands are returned
   * unchanged.
   */
  translate(words: readonly string[]): readonly string[] {
    const kind = kindOf(words);
    const first = words[1];
    if (first === undefined) return words;
    if (kind.hasScriptHash) return this.#knows(first) ? words : words.with(1, unknownHash);
    if (kind.hasScriptText && hasKeyCount(words)) this.#learn(first);
    if (!kind.managesScripts) return words;
    if (/^LOAD$/i.test(first)) this.#learn(words[2] ?? '');
    if (/^EXISTS$/i.test(first)) return words.map((word, at) => (at < 2 || this.#knows(word) ? word : unknownHash));
    if (!/^FLUSH$/i.test(first)) return words;
    this.forget();
    // Do not flush the real script cache. Send a harmless command that also replies OK.
    return ['EVAL', "return redis.status_reply('OK')", '0'];
  }

  /**
   * Returns the source of the Lua script that a command runs. Returns undefined if it runs no script, or an unknown
   * one.
   */
  textOf(words: readonly string[]): string | undefined {
    const { hasScriptText, hasScriptHash } = kindOf(words);
    return hasScriptText ? words[1] : hasScriptHash ? this.#known.get(words[1]?.toLowerCase() ?? '') : undefined;
  }

  #knows(hash: string): boolean {
    return this.#known.has(hash) || this.#known.has(hash.toLowerCase());
  }

  #learn(script: string): void {
    this.#known.set(this.#loaded.getOrInsertComputed(script, hashOf), script);
  }
}
