/** Puts the commands of a user's lock and their replies into words. The caller masks what may be secret. */
import { createHash } from 'node:crypto';
import type { Command, Reply, WireRequest } from './conversation.js';
import type { BackendName } from '../../contract/index.js';
import type { Exchange } from './exchanges.js';

const oneLine = (text: string): string => Buffer.from(text, 'latin1').toString().replaceAll(/\s+/g, ' ').trim();
const isScript = (name: string): boolean => /^(EVAL|FCALL)/i.test(name);

/** The Lua scripts that this worker has sent, by their SHA-1. */
const scripts = new Map<string, string>();
const mostScripts = 100;

export function noteScripts({ commands }: WireRequest): void {
  for (const text of commands.flat())
    if (scripts.size < mostScripts && /\bredis\.p?call\b/.test(text))
      scripts.set(createHash('sha1').update(text, 'latin1').digest('hex'), text);
}

/** Names a script by the commands that it calls, such as "script(GET, DEL)". */
function scriptText([name, script = '']: Command): string {
  const calls = [...(scripts.get(script) ?? script).matchAll(/\.p?call\s*\(\s*['"](\w+)/g)].map(([, called]) =>
    called.toUpperCase(),
  );
  if (calls.length > 0) return `script(${[...new Set(calls)].join(', ')})`;
  return `${name.toUpperCase()} ${/^FCALL/i.test(name) ? script : script.slice(0, 7)}`;
}

/** Returns a command without its arguments, such as "SET", or a statement without its values. */
export function kindText(backend: BackendName, command: Command): string {
  const [name = ''] = command;
  if (backend === 'postgres') return oneLine(name).replaceAll(/'[^']*'|(?<![$\w])-?\d[\d.]*/g, '?');
  if (backend !== 'redis') return name;
  return isScript(name) ? scriptText(command) : name.toUpperCase();
}

/** Returns the arguments that name what a command reads or changes. */
export function keysOf(backend: BackendName, [name = '', ...args]: Command): readonly string[] {
  if (backend === 'postgres') {
    const values = [...args, ...(name.match(/(?<=')[^']+(?=')|(?<=\()-?\d+(?=[,)])/g) ?? [])];
    return /advisory/i.test(name) ? values : values.slice(0, 1);
  }
  if (/^(AUTH|HELLO|CLIENT|SCRIPT|WAIT|SELECT)/i.test(name)) return [];
  return isScript(name) ? args.slice(2, 2 + Number(args[1])) : args.slice(0, 1);
}

function oneCommandText(backend: BackendName, command: Command): string {
  const [name = '', ...args] = command;
  if (backend === 'postgres') return oneLine(args.length === 0 ? name : `${name} with ${args.join(', ')}`);
  if (/^(AUTH|HELLO)$/i.test(name)) return name.toUpperCase();
  return oneLine([kindText(backend, command), ...args.slice(isScript(name) ? 2 : 0)].join(' '));
}

/** Returns the commands of a request, without the arguments of a login. Empty for the login of PostgreSQL. */
export const commandText = ({ backend, request }: Exchange): string =>
  (request?.commands ?? []).map((command) => oneCommandText(backend, command)).join('; ');

/** Returns whether a reply says "no": nil, 0, false, or no row. */
export function isRefusal(reply: Reply): boolean {
  if (reply.kind === 'rows') return reply.count === 0 || reply.cells.join() === 'f';
  return reply.kind === 'nil' || (reply.kind === 'value' && reply.value === '0');
}

/** Returns a reply in a few words, such as "nil", "OK", "1 row", or the value of a single cell. */
export function replyText({ reply }: Exchange): string {
  const content = reply?.content;
  if (content === undefined) return 'no reply';
  switch (content.kind) {
    case 'error':
      return `error: ${oneLine(content.message)}`;
    case 'nil':
      return content.reason ?? 'nil';
    case 'value':
      return oneLine(content.value);
    case 'list':
      return `a list of ${content.length}`;
    case 'notification':
      return oneLine(content.words.join(' '));
    case 'rows': {
      const { count, cells } = content;
      if (count === 1 && cells.length === 1) return oneLine(cells[0]) || 'OK';
      return count === null ? 'OK' : `${count} ${count === 1 ? 'row' : 'rows'}`;
    }
  }
}
