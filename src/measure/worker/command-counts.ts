/** Counts the commands of a user's lock by kind. After the first ones, it decodes only a sample. */
import type { Render } from '../../base/outside-data.js';
import { shownStatement } from '../../base/sql/without-values.js';
import type { CommandKind } from '../../contract/index.js';
import { isRefusal, keysOf, kindOf, type Key } from '../../backends/shared/exchange-text.js';
import type { Exchange } from '../../backends/shared/exchanges.js';

/** A sample is a block of consecutive commands, which contains each step of a job equally often. */
const sampling = { first: 2048, block: 32, every: 1024 };
const mostKinds = 50;
const longestKind = 300;
/** A key that nearly every job uses is among the first ones. */
const mostKeys = 50;

interface Counts {
  count: number;
  refused: number;
  failed: number;
  replyUs: number;
  readonly keys: Map<string, Key & { count: number }>;
}

export class CommandCounts {
  readonly #kinds = new Map<string, Counts>();
  #seen = 0;
  #counted = 0;
  #isSql = false;

  constructor(private readonly keyPrefix: string) {}

  add({ backend, request, reply, startNs, endNs }: Exchange): void {
    if (request === null) return;
    const at = this.#seen++;
    if (at >= sampling.first && at % sampling.every >= sampling.block) return;
    const weight = at < sampling.first ? 1 : sampling.every / sampling.block;
    this.#counted += weight;
    this.#isSql = backend === 'postgres';
    const { commands } = request;
    const counts = this.#countsOf(commands.map((command) => kindOf(backend, command)).join('; '));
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

  #addKey({ keys }: Counts, key: Key, weight: number): void {
    if (keys.has(key.text) || (keys.size < mostKeys && !key.text.includes(this.keyPrefix)))
      keys.getOrInsert(key.text, { ...key, count: 0 }).count += weight;
  }

  /** A common key can contain marks, by which the main process compares those of several workers. */
  list(render: Render): readonly CommandKind[] {
    const scaled = (value: number): number => Math.round((value * this.#seen) / this.#counted);
    return [...this.#kinds].map(([kind, { count, refused, failed, replyUs, keys }]) => {
      const common = [...keys.values()].sort((a, b) => b.count - a.count).at(0);
      return {
        command: this.#isSql ? shownStatement(kind, longestKind, render) : kind,
        count: scaled(count),
        refused: scaled(refused),
        failed: scaled(failed),
        replyUs: scaled(replyUs),
        ...(common && { commonKey: { key: render(common.meaning, common.text), count: scaled(common.count) } }),
      };
    });
  }
}
