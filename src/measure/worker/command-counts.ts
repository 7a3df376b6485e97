/** Counts the commands of a user's lock by kind. After the first ones, it decodes only a sample. */
import type { CommandKind } from '../../contract/index.js';
import { isRefusal, keysOf, kindText } from '../../backends/shared/exchange-text.js';
import type { Exchange } from '../../backends/shared/exchanges.js';

/** A sample is a block of consecutive commands, which contains each step of a job equally often. */
const sampling = { first: 2048, block: 32, every: 1024 };
const mostKinds = 50;
/** A key that nearly every job uses is among the first ones. */
const mostKeys = 50;

interface Counts {
  count: number;
  refused: number;
  failed: number;
  replyUs: number;
  readonly keys: Map<string, number>;
}

export class CommandCounts {
  readonly #kinds = new Map<string, Counts>();
  #seen = 0;
  #counted = 0;

  constructor(private readonly keyPrefix: string) {}

  add({ backend, request, reply, startNs, endNs }: Exchange): void {
    if (request === null) return;
    const at = this.#seen++;
    if (at >= sampling.first && at % sampling.every >= sampling.block) return;
    const weight = at < sampling.first ? 1 : sampling.every / sampling.block;
    this.#counted += weight;
    const { commands } = request;
    const counts = this.#countsOf(commands.map((command) => kindText(backend, command)).join('; '));
    if (counts === undefined) return;
    const content = reply?.content;
    counts.count += weight;
    counts.replyUs += (weight * (endNs - startNs)) / 1000;
    if (content === undefined || content.kind === 'error') counts.failed += weight;
    else if (isRefusal(content)) counts.refused += weight;
    else for (const key of commands.flatMap((command) => keysOf(backend, command))) this.#addKey(counts, key, weight);
  }

  #countsOf(kind: string): Counts | undefined {
    if (kind !== '' && !this.#kinds.has(kind) && this.#kinds.size < mostKinds)
      this.#kinds.set(kind, { count: 0, refused: 0, failed: 0, replyUs: 0, keys: new Map() });
    return this.#kinds.get(kind);
  }

  #addKey({ keys }: Counts, key: string, weight: number): void {
    if (keys.has(key) || (keys.size < mostKeys && !key.includes(this.keyPrefix)))
      keys.set(key, (keys.get(key) ?? 0) + weight);
  }

  list(redact: (text: string) => string): readonly CommandKind[] {
    const scaled = (value: number): number => Math.round((value * this.#seen) / this.#counted);
    return [...this.#kinds].map(([kind, { count, refused, failed, replyUs, keys }]) => {
      const common = [...keys].sort(([, a], [, b]) => b - a).at(0);
      return {
        command: redact(kind),
        count: scaled(count),
        refused: scaled(refused),
        failed: scaled(failed),
        replyUs: scaled(replyUs),
        ...(common && { commonKey: { key: redact(common[0]), count: scaled(common[1]) } }),
      };
    });
  }
}
