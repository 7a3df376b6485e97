/**
 * The scripts that a simulated server knows. The real server keeps its scripts from story to story, because `SCRIPT FLUSH`
 * and compiling them again take as long as ten commands. Clients cannot tell the difference.
 */
import { createHash } from 'node:crypto';

/** No script has this hash, so the real server answers that it does not know it. */
const unknownHash = '0'.repeat(40);

export class KnownScripts {
  /** The hashes of all scripts that the real server has got, by their text. */
  readonly #loaded = new Map<string, string>();
  readonly #known = new Set<string>();

  get loadedCount(): number {
    return this.#loaded.size;
  }

  /** Forgets all scripts, like a server that restarts. */
  forget(): void {
    this.#known.clear();
  }

  /** Returns a command for the real server that has the same effect as `words` on the simulated server. */
  translate(words: readonly string[]): readonly string[] {
    const [name = '', first = ''] = words;
    if (/^EVALSHA(_RO)?$/i.test(name)) return words.length > 1 ? words.with(1, this.#hashFor(first)) : words;
    if (/^EVAL(_RO)?$/i.test(name)) this.#learn(first);
    if (!/^SCRIPT$/i.test(name)) return words;
    if (/^LOAD$/i.test(first)) this.#learn(words[2] ?? '');
    if (/^EXISTS$/i.test(first)) return [name, first, ...words.slice(2).map((hash) => this.#hashFor(hash))];
    if (!/^FLUSH$/i.test(first)) return words;
    this.forget();
    // This command has the same answer, and no effect.
    return ['SCRIPT', 'DEBUG', 'NO'];
  }

  #hashFor(hash: string): string {
    return this.#known.has(hash.toLowerCase()) ? hash : unknownHash;
  }

  #learn(script: string): void {
    const hash = this.#loaded.get(script) ?? createHash('sha1').update(script, 'latin1').digest('hex');
    this.#loaded.set(script, hash);
    this.#known.add(hash);
  }
}
