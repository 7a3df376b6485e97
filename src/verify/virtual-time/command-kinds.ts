/**
 * Classifies the Redis commands that need special handling in the simulation. All other commands go to the real server
 * unchanged.
 */

const patterns = {
  /**
   * Commands that clients send to set up or close a connection. They are unrelated to the lock, and their replies can
   * vary.
   */
  isSetup: /^(HELLO|CLIENT|INFO|AUTH|SELECT|SCRIPT|PING|QUIT|COMMAND)$/i,
  /** Commands that need special handling in the simulation. For example, WAIT would block in real time. */
  needsSimulation: /^(B[LRZ]|XREAD|WAIT|INFO|QUIT|SELECT|P?SUBSCRIBE|MULTI|EXEC|DISCARD)/i,
  /** Blocking commands, whose reply can come much later or never. */
  blocks: /^(B(LPOP|RPOP|LMOVE|RPOPLPUSH|LMPOP|ZPOPMIN|ZPOPMAX|ZMPOP)|XREAD(GROUP)?)$/i,
  subscribes: /^[PS]?(UN)?SUBSCRIBE$/i,
  beginsTransaction: /^MULTI$/i,
  /** Commands that change the state of the connection, such as its database. */
  changesConnection: /^(SELECT|CLIENT)$/i,
  mayLogIn: /^(AUTH|HELLO)$/i,
  isAboutClient: /^CLIENT$/i,
  /** Commands whose reply can contain the ID of a connection. */
  showsClient: /^(HELLO|CLIENT)$/i,
  managesFunctions: /^FUNCTION$/i,
  hasScriptText: /^EVAL(_RO)?$/i,
  hasScriptHash: /^EVALSHA(_RO)?$/i,
  managesScripts: /^SCRIPT$/i,
} as const;

type Kind = { readonly [Fact in keyof typeof patterns]: boolean };

/** Caches the classification by command name, because a simulation sends the same few commands hundreds of times. */
const kinds = new Map<string, Kind>();

export function kindOf(words: readonly string[]): Kind {
  const name = words[0] ?? '';
  const classify = (): Kind =>
    Object.fromEntries(Object.entries(patterns).map(([fact, names]) => [fact, names.test(name)])) as Kind;
  return kinds.getOrInsertComputed(name, classify);
}

export function isSetup(words: readonly string[]): boolean {
  return kindOf(words).isSetup;
}

/** Returns whether a command is `AUTH`, or `HELLO` with the option `AUTH`. */
export function isLogin(words: readonly string[]): boolean {
  return kindOf(words).mayLogIn && words.some((word) => /^AUTH$/i.test(word));
}

/**
 * Returns whether a command only manages its connection, such as HELLO or PING. No fault is injected at such a command.
 */
export function isGreeting(words: readonly string[]): boolean {
  const kind = kindOf(words);
  return kind.isSetup && !kind.managesScripts;
}

/**
 * Finds the timeout argument of a blocking command. Returns null if the command does not block. `at` is the argument's
 * index. `unitMs` is 1000 if the timeout is in seconds, and 1 if it is in ms.
 */
export function timeoutIn(words: readonly string[]): { readonly at: number; readonly unitMs: number } | null {
  if (!kindOf(words).blocks) return null;
  if (!/^X/i.test(words[0]!)) return { at: /MPOP$/i.test(words[0]!) ? 1 : words.length - 1, unitMs: 1000 };
  const option = words.findIndex((word) => /^(BLOCK|STREAMS)$/i.test(word));
  return /^BLOCK$/i.test(words[option] ?? '') ? { at: option + 1, unitMs: 1 } : null;
}

/** Returns whether a command such as `EVAL` has a valid number of keys. */
export function hasKeyCount(words: readonly string[]): boolean {
  return /^\d+$/.test(words[2] ?? '') && Number(words[2]) <= words.length - 3;
}
