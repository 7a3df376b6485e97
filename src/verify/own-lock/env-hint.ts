/** Finds out whether a user's lock has failed because `--env` was forgotten, or names the wrong variable. */
import { backendOfVariables, backends } from '../../backends/registry.js';
import { isEndlessLoop } from '../../user-code/endless-loops.js';
import { adviceFor } from '../../user-code/server-use.js';
import { isListVariable, serverVariables } from '../../user-code/server-variables.js';
import { LockbenchError } from '../../contract/index.js';
import type { LockSource } from '../real-time/protocol.js';
import { lookAtLock } from './first-look.js';
import { sentinelHint } from './sentinel-hint.js';
import { isAddressName } from '../../rules/env-values.js';

const loginName = /(USER|PASS(WORD)?|DATABASE|DB|NAME)$/i;
const mostTries = 4;

/**
 * Returns `error` with a hint about `--env` if the lock fails before it reaches the servers of the test. Returns other
 * errors unchanged.
 * @param isVirtual True if the lock ran in virtual time. There, the default address of Redis also leads to a test
 * server.
 */
export async function withEnvHint(error: unknown, lock: LockSource, isVirtual = false): Promise<unknown> {
  const { env, file } = lock;
  const isOfLock = error instanceof LockbenchError && ['BAD_PLUGIN', 'OTHER_SERVER'].includes(error.code);
  if (!isOfLock || env === undefined || isEndlessLoop(error)) return error;
  const hinted = (hint: string): LockbenchError =>
    new LockbenchError(error.code, error.message, hint, { cause: error });
  const forSentinel = await sentinelHint(lock);
  if (forSentinel !== null) return hinted(forSentinel);
  const { speaks, servers, isFailing } = await lookAtLock(lock, true);
  if (speaks !== null && isVirtual && error.code === 'OTHER_SERVER')
    return hinted(
      'Let the adapter import only the lock. To put load on that server anyway, add --real-time --allow-other-servers.',
    );
  if (speaks !== null || (isVirtual && error.code === 'BAD_PLUGIN' && servers.length > 0)) return error;
  const fix = await provenFix(lock);
  if (fix !== null) return hinted(fix);
  const forList = listHint(lock);
  if (forList !== null) return hinted(`${forList}\n${error.hint}`.trim());
  if (servers.length > 0) return hinted(`${adviceFor(servers)}.`);
  const isProgram = file!.startsWith('exec:');
  return env.length === 0 && (isFailing || isProgram) ? hinted(`${error.hint}\n${adviceFor([])}.`.trim()) : error;
}

/** Names a variable that holds several addresses although its name suggests one. Null if there is none. */
export function listHint({ env = [], topology }: LockSource): string | null {
  const urls = Array.from({ length: topology.nodes }, (_, at) => `redis://host:${at + 1}`);
  const name = env.find((one) => !isListVariable(one) && serverVariables(env, topology, { urls })[one].includes(','));
  return name === undefined
    ? null
    : `${name} holds the addresses of all servers, separated by commas. If your client takes an array, pass it process.env.${name}.split(',').`;
}

/**
 * Tries `--env` with each address variable that the lock reads. Returns a hint if one of them makes the lock connect to
 * a test server.
 */
async function provenFix(lock: LockSource): Promise<string | null> {
  const { variables } = await lookAtLock(lock, true);
  const candidates = variables.filter((name) => isAddressName(name) && !lock.env!.includes(name));
  for (const name of candidates.slice(0, mostTries)) {
    const [, start, isHost] = /^(.*?)(HOST(?:NAME)?)?$/i.exec(name)!;
    const env = isHost === undefined || name === 'PGHOST' ? [name] : [name, `${start}PORT`];
    const tried = await lookAtLock({ ...lock, env, backend: backendOfVariables(env) ?? lock.backend }, true);
    if (tried.speaks === null) continue;
    const needsLogin = tried.speaks === 'postgres' && env.length > 1 && start !== '';
    const login = tried.variables.filter((one) => needsLogin && one.startsWith(start!) && loginName.test(one));
    return `The lock reads the address of ${backends[tried.speaks].product} from ${name}. Add --env ${[...env, ...login].join(',')}, so that it gets the server of the test.`;
  }
  return null;
}
