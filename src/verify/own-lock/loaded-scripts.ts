/** Searches the code that this process has loaded for the user, including installed packages. */
import { Session } from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { ownCode } from '../../user-code/user-code.js';

/** Returns the environment variables among `names` that a loaded script mentions, as in `env.RETRY_MS`. */
export function variablesInScripts(names: readonly string[]): readonly string[] {
  if (names.length === 0) return [];
  const session = new Session();
  const texts: string[] = [];
  const scriptIds: string[] = [];
  session.connect();
  // A session with its own thread replies before `post` returns.
  session.on('Debugger.scriptParsed', ({ params: { url, scriptId } }) => {
    if (!['node:', pathToFileURL(ownCode).href].some((start) => url.startsWith(start))) scriptIds.push(scriptId);
  });
  session.post('Debugger.enable');
  for (const scriptId of scriptIds)
    session.post('Debugger.getScriptSource', { scriptId }, (error, reply) => {
      if (error === null) texts.push(reply.scriptSource);
    });
  session.disconnect();
  // A name with an underscore is distinctive enough to count anywhere. A word such as `MODE` is not.
  const patternOf = (name: string) => new RegExp(`${name.includes('_') ? '\\b' : `env\\??(\\.|\\[['"])`}${name}\\b`);
  return names.filter((name) => texts.some((text) => patternOf(name).test(text)));
}
