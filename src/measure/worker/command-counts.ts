/** Counts every command of a user's lock by kind. To keep that cheap, it decodes only those that can tell something new. */
import type { Render } from '../../base/outside-data.js';
import { shownStatement } from '../../base/sql/without-values.js';
import type { BackendName, CommandKind } from '../../contract/index.js';
import type { WireRequest } from '../../backends/shared/conversation.js';
import { isRefusal, keysOf, kindOf, noteScripts, type Key } from '../../backends/shared/exchange-text.js';
import type { Exchange } from '../../backends/shared/exchanges.js';
import { harmlessRedisErrors } from '../../backends/shared/failures.js';

/** Further kinds share one row. */
const mostKinds = 200;
const longestKind = 300;
const mostHeads = 500;
/** A key that nearly every job uses is named by at least `share` of the first successful commands of its kind. */
const keySearch = { first: 500, share: 0.1 };

interface Counts {
  count: number;
  refused: number;
  failed: number;
  succeeded: number;
  replyUs: number;
  readonly keys: Map<string, Key & { count: number }>;
}

export class CommandCounts {
  readonly #kinds = new Map<string, Counts>();
  readonly #byHead = new Map<string, Counts>();
  #isSql = false;

  constructor(private readonly keyPrefix: string) {}

  /** @param isMeasured False during the warm-up, which is not counted, but can have the text of a script. */
  add({ backend, request, reply, startNs, endNs }: Exchange, isMeasured = true): void {
    if (request === null) return;
    const head = request.head ?? request.commands.map(([name]) => name).join('\0');
    if (head === '') return;
    const counts = this.#byHead.get(head) ?? this.#decode(backend, request, head);
    if (!isMeasured) return;
    const content = reply?.content;
    counts.count += 1;
    counts.replyUs += (endNs - startNs) / 1000;
    if (content === undefined) counts.failed += 1;
    else if (content.kind === 'error') counts.failed += harmlessRedisErrors.test(content.message) ? 0 : 1;
    else if (isRefusal(content, request)) counts.refused += 1;
    else if (++counts.succeeded <= keySearch.first || counts.keys.size > 0) this.#countKeys(counts, backend, request);
  }

  #decode(backend: BackendName, request: WireRequest, head: string): Counts {
    this.#isSql = backend === 'postgres';
    noteScripts(request);
    const own = request.commands.map((command) => kindOf(backend, command)).join('; ');
    const kind = this.#kinds.has(own) || this.#kinds.size < mostKinds ? own : 'other commands';
    const none = { count: 0, refused: 0, failed: 0, succeeded: 0, replyUs: 0, keys: new Map() };
    if (this.#byHead.size >= mostHeads) this.#byHead.clear();
    return this.#byHead.getOrInsert(head, this.#kinds.getOrInsert(kind, none));
  }

  #countKeys({ keys, succeeded }: Counts, backend: BackendName, { commands }: WireRequest): void {
    for (const key of commands.flatMap((command) => keysOf(backend, command)))
      if (keys.has(key.text) || (succeeded <= keySearch.first && !key.text.includes(this.keyPrefix)))
        keys.getOrInsert(key.text, { ...key, count: 0 }).count += 1;
    if (succeeded !== keySearch.first) return;
    for (const [text, { count }] of keys) if (count < keySearch.share * succeeded) keys.delete(text);
  }

  /** A common key can contain marks, by which the main process compares those of several workers. */
  list(render: Render): readonly CommandKind[] {
    const counted = [...this.#kinds].filter(([kind, { count }]) => kind !== '' && count > 0);
    return counted.map(([kind, { count, refused, failed, replyUs, keys }]) => {
      const common = [...keys.values()].sort((a, b) => b.count - a.count).at(0);
      return {
        command: this.#isSql ? shownStatement(kind, longestKind, render) : kind,
        count,
        refused,
        failed,
        replyUs: Math.round(replyUs),
        ...(common && { commonKey: { key: render(common.meaning, common.text), count: common.count } }),
      };
    });
  }
}
