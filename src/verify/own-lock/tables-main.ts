/**
 * Calls the `setup` function of a user's lock file, if there is one. Runs in a child process, so that any connections
 * it leaves open are closed on exit.
 */
import { alreadyExists } from '../../backends/postgres/sql-rules.js';
import { serverUrl } from '../../backends/registry.js';
import { guardStartup } from '../../backends/startup-writes.js';
import { answerRequests, failRequest } from '../../user-code/child-process.js';
import { setupIn } from '../../user-code/lock-file.js';
import { errorOf } from '../../user-code/user-code.js';
import { LockbenchError } from '../../contract/index.js';
import { nameServers } from './named-servers.js';
import type { SetupAnswer, SetupRequest } from './tables.js';
import { runAs } from '../../user-code/guard/actor.js';

async function setUp(
  setup: Awaited<ReturnType<typeof setupIn>>,
  file: string,
  urls: readonly string[],
): Promise<SetupAnswer> {
  try {
    await runAs('setup', () => setup?.({ urls }));
    return { kind: 'ready' };
  } catch (cause) {
    const { text, place } = errorOf(cause);
    const where = place === null ? file : `${place.file}:${place.line}`;
    if (alreadyExists(cause))
      return { kind: 'ready', note: `${where}: skipped the rest of the function setup: ${text}` };
    throw new LockbenchError(
      'BAD_PLUGIN',
      `${where}: the function setup failed: ${text}`,
      'This function must create the tables of the lock.',
    );
  }
}

answerRequests(async ({ strategy, endpoints, isExternal }: SetupRequest) => {
  const urls = endpoints.map((endpoint) => serverUrl(endpoint, strategy.backend));
  const guard = await guardStartup({ lock: strategy, endpoints, isExternal, refuse: failRequest });
  nameServers(strategy, { urls }, failRequest);
  const setup = await setupIn(strategy.file!);
  // The function `setup` is there to change the tables.
  await guard?.afterFirstCall();
  return setUp(setup, strategy.file!, urls);
});
