/** Says what each argument of a Redis command means. Whatever is not listed here is a value, and stays hidden. */
import type { Meaning } from '../../base/outside-data.js';

/**
 * The arguments of each command: `k` is a key or another name, `n` a time, duration or counter, `v` a value, and `o` an
 * option. The letters after the space repeat. The first match counts.
 */
const layouts: readonly (readonly [command: RegExp, layout: string])[] = [
  [/^SET$/, 'kv o'],
  [/^P?SETEX$/, 'kn v'],
  [/^MSET(NX)?$/, ' kv'],
  [/^HM?SET(NX)?$/, 'k kv'],
  [/^HINCRBY$/, 'kk n'],
  [/^(P?EXPIRE(AT)?|(IN|DE)CRBY|L(RANGE|TRIM|INDEX)|[LR]POP|ZPOP(MIN|MAX))$/, 'kn o'],
  [/^(WAIT(AOF)?|SELECT)$/, ' n'],
  [/^(B?[LR]POP|BZPOP(MIN|MAX)|B?RPOPLPUSH|B?LMOVE|DEL|UNLINK|EXISTS|MGET|WATCH|KEYS|RENAME(NX)?)$/, ' k'],
  [/^([PS]?(UN)?SUBSCRIBE|H(M?GET|DEL|EXISTS))$/, ' k'],
  [/^(GETEX|DELEX|Z(ADD|(REV)?RANGE\w*|REMRANGEBY\w+|COUNT)|XTRIM)$/, 'k o'],
  [/^(SCAN|XREAD(GROUP)?)$/, ' o'],
  [/^(CLIENT|CONFIG|OBJECT|PUBSUB)$/, 'kk v'],
  [/^([HLSXZ][A-Z]+|GET\w*|(IN|DE)CR\w*|P?TTL|PERSIST|TYPE|DELIFEQ|RPUSHX?|PUBLISH|FUNCTION|CLUSTER|INFO)$/, 'k v'],
];
const letters: Readonly<Record<string, Meaning>> = { k: 'name', n: 'number' };

const optionWithNumber = /^([EP]X(AT)?|COUNT|BLOCK|MAXLEN)$/i;
const optionWithName = /^(MATCH|STREAMS|GROUP|TYPE)$/i;
const otherOption =
  /^([NX]X|[GL]T|CH|GET|INCR|KEEPTTL|PERSIST|IF(EQ|NE)|LIMIT|WITHSCORES|BYSCORE|REV|[+-]inf|[-+*$>~])$/i;
const endsWithTimeout = /^B([LR]POP|ZPOP(MIN|MAX)|RPOPLPUSH|LMOVE)$/;

function meaningOfOption(word: string, previous = ''): Meaning {
  if ([optionWithNumber, optionWithName, otherOption].some((option) => option.test(word))) return 'code';
  if (optionWithNumber.test(previous)) return 'number';
  return optionWithName.test(previous) ? 'name' : 'value';
}

/** @param name The command in capitals. */
export function meaningsOf(name: string, args: readonly string[]): readonly Meaning[] {
  const [first, repeated] = (layouts.find(([command]) => command.test(name))?.[1] ?? ' v').split(' ');
  return args.map((word, at) => {
    if (at === args.length - 1 && endsWithTimeout.test(name)) return 'number';
    const letter = first.at(at) ?? repeated[(at - first.length) % repeated.length];
    return letter === 'o' ? meaningOfOption(word, args[at - 1]) : (letters[letter] ?? 'value');
  });
}
