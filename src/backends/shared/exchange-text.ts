/** Puts the commands of a user's lock and their replies into words. Each of their parts goes through `Render`. */
import { createHash } from 'node:crypto';
import { renderer, type Meaning, type Render } from '../../base/outside-data.js';
import { numbered } from '../../base/placeholders.js';
import { renderSql, withoutValues } from '../../base/sql/without-values.js';
import { countOf, shortened } from '../../base/words.js';
import type { BackendName, ScriptNames } from '../../contract/index.js';
import { meaningsOf } from '../redis/redis-arguments.js';
import type { Command, Reply, WireRequest } from './conversation.js';
import type { Exchange } from './exchanges.js';

export const decoded = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();
const isScript = (name: string): boolean => /^(EVAL|FCALL)/i.test(name);
/** Matches a script whose integer reply is a time or a counter. */
const countingScript = /\b(P?TTL|TIME|H?(IN|DE)CR(BY)?)\b/;
/** Matches the Redis commands that reply 0 if they did nothing. For others, such as HSET or DECR, 0 is a result. */
const conditional = /^(\w+NX|DEL\w*|UNLINK|HDEL|[LSZ]REM|SADD|SMOVE|P?EXPIRE(AT)?|PERSIST|COPY)$/i;
/** Matches the number with which ZooKeeper orders the nodes of a queue. */
const sequenceNumber = /(?=000\d{7}$)/;
const longestText = 300;

/** The Lua scripts that this worker has sent, by their SHA-1. */
const sentScripts = new Map<string, string>();
const mostScripts = 100;

export interface Wording {
  readonly render: Render;
  /** Default: those of this worker */
  readonly scripts?: ReadonlyMap<string, string>;
  /** Applies to SQL with parameters. Default: 300 */
  readonly longestStatement?: number;
}

export function noteScripts({ commands }: Pick<WireRequest, 'commands'>, scripts = sentScripts): void {
  for (const text of commands.flat())
    if (scripts.size < mostScripts && /\bredis\.p?call\b/.test(text))
      scripts.set(createHash('sha1').update(text, 'latin1').digest('hex'), text);
}

/** Returns the name of a Redis command. A script is named by the commands that it calls, such as "script(GET, DEL)". */
function redisName([name = '', script = '']: Command, scripts: Wording['scripts'] = sentScripts): string {
  if (!isScript(name)) return /^[a-z._]{1,30}$/i.test(name) ? name.toUpperCase() : '?';
  const calls = [...(scripts.get(script) ?? script).matchAll(/\.p?call\s*\(\s*['"](\w+)/g)].map(([, called]) =>
    called.toUpperCase(),
  );
  if (calls.length > 0 || /^EVAL(_RO)?$/i.test(name)) return `script(${[...new Set(calls)].join(', ')})`;
  return `${name.toUpperCase()} ${/^FCALL/i.test(name) ? script : script.slice(0, 7)}`;
}

/** Returns both names of each script that this worker has sent, such as "EVALSHA 7157921" and "script(GET, DEL)". */
export function scriptNames(): ScriptNames {
  const calls = [...sentScripts.keys()].flatMap((sha) => ['EVALSHA', 'EVALSHA_RO'].map((name) => [name, sha]));
  return calls.map((call) => [redisName(call, new Map()), redisName(call)]);
}

/** Returns a command without its arguments, such as "SET", or a statement without its values. */
export function kindOf(backend: BackendName, command: Command): string {
  const [name = ''] = command;
  if (backend === 'postgres') return withoutValues(decoded(name));
  return backend === 'redis' ? redisName(command) : name;
}

export interface Key {
  readonly text: string;
  readonly meaning: Meaning;
}

/** Returns the arguments that name what a command reads or changes. In SQL, that can be any first value. */
export function keysOf(backend: BackendName, [name = '', ...args]: Command): readonly Key[] {
  const keyOf = (meaning: Meaning) => (bytes: string) => ({ text: decoded(bytes), meaning });
  if (backend === 'postgres') {
    const values = [...args, ...(name.match(/(?<=')[^']+(?=')|(?<=\()-?\d+(?=[,)])/g) ?? [])];
    if (!/advisory/i.test(name)) return values.slice(0, 1).map(keyOf('value'));
    const names = new Set<string>();
    renderSql(name, args, (meaning, text) => (meaning === 'name' && names.add(text) ? text : ''));
    return values.filter((value) => names.has(value)).map(keyOf('name'));
  }
  if (/^(AUTH|HELLO|CLIENT|SCRIPT|WAIT|SELECT)/i.test(name)) return [];
  if (isScript(name)) return args.slice(2, 2 + Number(args[1])).map(keyOf('name'));
  return args.slice(0, 1).map(keyOf(backend === 'redis' ? meaningsOf(name.toUpperCase(), args)[0] : 'name'));
}

function oneCommandText(backend: BackendName, command: Command, wording: Wording): string {
  const { render, longestStatement = longestText } = wording;
  const [name = '', ...args] = command.map(decoded);
  if (backend === 'postgres') {
    const { statement, parameters } = renderSql(name, args, render);
    return args.length === 0 ? statement : `${shortened(statement, longestStatement)} with ${parameters.join(', ')}`;
  }
  if (backend !== 'redis') return [name, ...args.map((path) => render('name', path))].join(' ');
  const verb = redisName(command, wording.scripts);
  if (/^(AUTH|HELLO)$/.test(verb)) return verb;
  if (isScript(name)) {
    const keys = Number(args[1]);
    return [verb, ...args.slice(2).map((word, at) => render(at < keys ? 'name' : 'value', word))].join(' ');
  }
  return [verb, ...meaningsOf(verb, args).map((meaning, at) => render(meaning, args[at]))].join(' ');
}

/** Returns whether a reply says "no": nil, false, no row, or 0 from a command that has a condition. */
export function isRefusal(reply: Reply, request?: WireRequest): boolean {
  if (reply.kind === 'rows') return reply.count === 0 || reply.cells.join() === 'f';
  if (reply.kind !== 'value' || reply.value !== '0') return reply.kind === 'nil';
  const [name = '', ...args] = request?.commands[0] ?? [];
  return isScript(name) || conditional.test(name) || (/^ZADD$/i.test(name) && /^NX$/i.test(args[1]));
}

/** Returns a reply in a few words, such as "nil", "OK", "1 row", or the value of a single cell. */
function replyText(reply: Reply | undefined, render: Render, payload: Meaning): string {
  if (reply === undefined) return 'no reply';
  switch (reply.kind) {
    case 'error':
      return `error: ${render('error', decoded(reply.message))}`;
    case 'nil':
      return reply.reason ?? 'nil';
    case 'value':
      return render(reply.meaning ?? 'value', decoded(reply.value));
    case 'list': {
      const { length, items } = reply;
      if (items === undefined) return `a list of ${length}`;
      const more = length > items.length ? [`${length - items.length} more`] : [];
      return `[${[...items.map((item) => replyText(item, render, payload)), ...more].join(', ')}]`;
    }
    case 'notification':
      return reply.words
        .map((word, at, all) => render(at < all.length - 1 ? 'name' : payload, decoded(word)))
        .join(' ');
    case 'rows': {
      const { count, cells } = reply;
      if (count === 1 && cells.length === 1) return render('value', decoded(cells[0])) || 'OK';
      return count === null ? 'OK' : countOf(count, 'row');
    }
  }
}

/** Returns whether an integer in the reply to a command can be a stored value, and not only a time or a counter. */
function mayReturnData(command: Command, scripts: Wording['scripts']): boolean {
  return isScript(command[0]) ? !countingScript.test(redisName(command, scripts)) : /^EXEC$/i.test(command[0]);
}

/** Renders the commands of a request, and their reply. Both can contain marks. A login has no arguments. */
export function trafficTexts(
  backend: BackendName,
  commands: readonly Command[],
  reply: Reply | undefined,
  wording: Wording,
): { readonly command: string; readonly reply: string } {
  const render: Render = (meaning, text) => {
    const [start, place = ''] = backend === 'zookeeper' ? text.split(sequenceNumber) : [text];
    return wording.render(meaning, start) + place;
  };
  const hasData = commands.some((command) => mayReturnData(command, wording.scripts));
  const renderReply: Render = (meaning, text) => render(hasData && meaning === 'number' ? 'value' : meaning, text);
  const texts = commands.map((command) => oneCommandText(backend, command, { ...wording, render }));
  const payload = backend === 'redis' || backend === 'postgres' ? 'value' : 'name';
  const line = (text: string): string => shortened(text.replaceAll(/\s+/g, ' ').trim(), longestText);
  return { command: line(texts.join('; ')), reply: line(replyText(reply, renderReply, payload)) };
}

export const exchangeTexts = ({ backend, request, reply }: Exchange, render: Render) =>
  trafficTexts(backend, request?.commands ?? [], reply?.content, { render });

/** Returns a single command in a form that may be printed and stored. */
export function shownCommand(backend: BackendName, command: Command): string {
  return numbered(trafficTexts(backend, [command], undefined, { render: renderer() }).command);
}
