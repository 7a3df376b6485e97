/** Loads an adapter in a child process whose servers count as the user's own. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { BackendName } from '../contract/index.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { Project } from '../user-code/guard/guard.testing.js';
import { serverUrl } from './registry.js';

export const keyPrefix = 'lockbench:0badcafe:1:';
const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);

/**
 * Returns what the adapter has said, followed by the message of a refusal, or by `ended`.
 * @param app Starts in line 3 of its file, and finds the address of the server in `url`.
 * @param after Runs after loading, and can use the exports as `app`, and the guard as `guard`.
 * @param isNamed False for a server that the user has only confirmed.
 */
export function loadOn(
  backend: BackendName,
  endpoint: NodeEndpoint,
  app: string,
  after = '',
  { isAfterFirstCall = true, isNamed = true } = {},
) {
  const project = new Project();
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(project.top, 'node_modules'));
  const setup = {
    lock: { label: 'app', backend, file: 'app.mjs', topology: { kind: 'single' } },
    endpoints: isNamed ? [endpoint] : [],
    isExternal: isNamed,
    keyPrefix,
  };
  const before = `const { guardStartup } = await import(${urlOf('./startup-writes.js')});
    const { loadLockModule } = await import(${urlOf('../user-code/lock-file.js')});
    const { openLockNetwork } = await import(${urlOf('../user-code/guard/lock-network.js')});
    globalThis.url = ${JSON.stringify(serverUrl(endpoint, backend))};
    if (${!isNamed}) process.env.LOCKBENCH_PERMISSION = JSON.stringify({ known: ['${endpoint.host}:${endpoint.port}'] });
    const guard = await guardStartup({ ...${JSON.stringify(setup)}, refuse(error) {
      say(error.message.split('\\n')[1]);
      setTimeout(() => process.exit(), 30);
    } });
    // The process outlives a refusal for a moment, so that a command which still gets through reaches the server.
    const ignoreRefusal = (error) => (error.code === 'STARTUP_WRITE' ? new Promise(() => {}) : say(String(error)));
    process.removeAllListeners('uncaughtException').removeAllListeners('unhandledRejection');
    process.on('uncaughtException', ignoreRefusal);
    openLockNetwork(() => {}, say);
    await loadLockModule(import.meta.dirname + '/app.mjs')
      .then((open) => open({ urls: [url] }))
      .catch((error) => ignoreRefusal(error.cause ?? error));
    if (${isAfterFirstCall}) await guard.afterFirstCall();`;
  const lock = app.includes('export default') ? '' : 'export default { withLock() {} };';
  return project.run(`${app}\n${lock}`, { before, after: `${after}; say('ended');` });
}
