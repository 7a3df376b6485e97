/**
 * The scripts that a simulated server knows. The real server keeps its scripts from story to story, because `SCRIPT FLUSH`
 * and compiling them again take as long as ten commands. Clients cannot tell the difference.
 */
import { hashOf } from '../stories/recorder.js';
import { kindOf } from './command-kinds.js';

/** No script has this hash, so the real server answers that it does not know it. */
const unknownHash = '0'.repeat(40);

export class KnownScripts {
  /** The hashes of all scripts that the real server has got, by their text. */
  readonly #loaded = new Map<string, string>();
  /** The texts of the scripts that the simulated server knows, by their hash. */
  readonly #known = new Map<string, string>();

  get loadedCount(): number {
    return this.#loaded.size;
  }

  /** Forgets all scripts, like a server that restarts. */
  forget(): void {
    this.#known.clear();
  }

  /** Returns a command that has the same effect on the real server as `words` on the simulated one. Usually, this is `words`. */
  translate(words: readonly string[]): readonly string[] {
    const kind = kindOf(words);
    const first = words[1];
    if (first === undefined) return words;
    if (kind.hasScriptHash) return this.#knows(first) ? words : words.with(1, unknownHash);
    if (kind.hasScriptText) this.#learn(first);
    if (!kind.managesScripts) return words;
    if (/^LOAD$/i.test(first)) this.#learn(words[2] ?? '');
    if (/^EXISTS$/i.test(first)) return words.map((word, at) => (at < 2 || this.#knows(word) ? word : unknownHash));
    if (!/^FLUSH$/i.test(first)) return words;
    this.forget();
    // This command has the same answer, and no effect.
    return ['SCRIPT', 'DEBUG', 'NO'];
  }

  /** Returns the script that a command runs. Undefined if it runs none, or one that the server does not know. */
  textOf(words: readonly string[]): string | undefined {
    const { hasScriptText, hasScriptHash } = kindOf(words);
    return hasScriptText ? words[1] : hasScriptHash ? this.#known.get(words[1]?.toLowerCase() ?? '') : undefined;
  }

  #knows(hash: string): boolean {
    return this.#known.has(hash) || this.#known.has(hash.toLowerCase());
  }

  #learn(script: string): void {
    const hash = this.#loaded.get(script) ?? hashOf(script);
    this.#loaded.set(script, hash);
    this.#known.set(hash, script);
  }
}
