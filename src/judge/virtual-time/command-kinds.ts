/** Tells which Redis commands need special treatment in the simulation. The real server handles all others unchanged. */

const patterns = {
  /** Clients send it when they connect. It says nothing about the lock, and its answer can change. */
  isSetup: /^(HELLO|CLIENT|INFO|AUTH|SELECT|SCRIPT|PING|QUIT|COMMAND)$/i,
  /** A real server would do a part of it in real time, or would close the connection. */
  needsSimulation: /^(B[LRZ]|XREAD|WAIT|INFO|QUIT|SELECT|P?SUBSCRIBE|MULTI|EXEC|DISCARD)/i,
  /** It may be answered much later, or not at all. */
  blocks: /^(B(LPOP|RPOP|LMOVE|RPOPLPUSH|LMPOP|ZPOPMIN|ZPOPMAX|ZMPOP)|XREAD(GROUP)?)$/i,
  subscribes: /^[PS]?(UN)?SUBSCRIBE$/i,
  beginsTransaction: /^MULTI$/i,
  /** It changes what later commands of the same connection do. */
  changesConnection: /^(SELECT|CLIENT)$/i,
  hasScriptText: /^EVAL(_RO)?$/i,
  hasScriptHash: /^EVALSHA(_RO)?$/i,
  managesScripts: /^SCRIPT$/i,
} as const;

type Kind = { readonly [Fact in keyof typeof patterns]: boolean };

/** The kinds by the names of the commands, because a story sends the same few commands hundreds of times. */
const kinds = new Map<string, Kind>();

export function kindOf(words: readonly string[]): Kind {
  const name = words[0] ?? '';
  let kind = kinds.get(name);
  if (kind === undefined) {
    kind = Object.fromEntries(Object.entries(patterns).map(([fact, names]) => [fact, names.test(name)])) as Kind;
    kinds.set(name, kind);
  }
  return kind;
}

export function isSetup(words: readonly string[]): boolean {
  return kindOf(words).isSetup;
}

/** Returns whether a command is only about its connection. Such a command is no step of a story. */
export function isGreeting(words: readonly string[]): boolean {
  const kind = kindOf(words);
  return kind.isSetup && !kind.managesScripts;
}

/** Returns the position of the timeout of a blocking command, and its unit in ms. Null if the command has none. */
export function timeoutIn(words: readonly string[]): { readonly at: number; readonly unitMs: number } | null {
  if (!kindOf(words).blocks) return null;
  if (!/^X/i.test(words[0]!)) return { at: /MPOP$/i.test(words[0]!) ? 1 : words.length - 1, unitMs: 1000 };
  const option = words.findIndex((word) => /^(BLOCK|STREAMS)$/i.test(word));
  return /^BLOCK$/i.test(words[option] ?? '') ? { at: option + 1, unitMs: 1 } : null;
}
