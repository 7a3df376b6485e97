/**
 * Imports a lock from the user's own file and returns its description. Runs in a child process, because the file may
 * crash the process or block it forever.
 */
import type { LockStrategy } from '../contract/index.js';
import { answerRequests, failRequest } from '../user-code/child-process.js';
import { after } from '../base/clock.js';
import { addressOf, watchConnections } from '../user-code/connections.js';
import { watchUnseenCode } from '../user-code/guard/started-code.js';
import { guardLockNetwork } from '../user-code/guard/lock-network.js';
import { loadPluginFile, strategyOf } from '../user-code/plugins.js';
import { serverVariables } from '../user-code/server-variables.js';
import { standInMasterName, startStandInServer } from '../user-code/stand-in-server.js';
import { checkStrategy } from './check-strategy.js';
import { backendOfModule } from './module-backend.js';
import { Problems } from './problems.js';
import type { GivenOptions } from './read-options.js';
import { settingsOf } from './resolve-strategies.js';
import { argumentsOf, type DescribeAnswer, type DescribeRequest } from './strategy-file.js';
import { serverUrl } from '../backends/registry.js';
import { ThrownOnImport } from '../user-code/lock-file.js';
import { hideSecrets } from '../base/passwords.js';

/** After the user's file tries to connect to a server, its import must finish within this time. */
const connectWaitMs = 1000;

/**
 * Imports a user's lock file with network access blocked, because no test server is running yet. If the import hangs on
 * a connection, returns a default description of the lock.
 */
async function loadUnconnected(file: string, given: GivenOptions): Promise<LockStrategy> {
  // Native add-ons can connect despite the network block, so give them a dummy server.
  const server = await startStandInServer();
  const urls = [serverUrl(server, backendOfModule(given))];
  const servers = { urls, sentinels: [server], masterName: standInMasterName };
  Object.assign(process.env, serverVariables(given.env ?? [], { kind: 'single' }, servers));
  return new Promise((resolve, reject) => {
    const giveUp = (): void => resolve(strategyOf(file, () => Promise.reject(new Error())));
    let isWaiting = false;
    let hasUnseenCode = false;
    const block = (): false => {
      isWaiting = true;
      after(connectWaitMs, giveUp);
      return false;
    };
    watchConnections(block);
    guardLockNetwork({
      allowed: () => [addressOf(server)],
      variables: given.env ?? [],
      onOther: block,
      refuse: giveUp,
      onMissingConsent: failRequest,
    });
    watchUnseenCode(() => void (hasUnseenCode = true));
    // Tolerates errors from the blocked network. The user's client may time out before `connectWaitMs` has passed.
    loadPluginFile<LockStrategy>('strategy', file).then(resolve, (error: Error) =>
      (isWaiting && /timed? ?out/i.test(String(error.cause))) || (hasUnseenCode && /connect/i.test(String(error.cause)))
        ? giveUp()
        : reject(error),
    );
  });
}

async function describe({ path, file, texts, given }: DescribeRequest): Promise<DescribeAnswer> {
  const strategy = checkStrategy(path, await loadUnconnected(file, given));
  const { guarantees: _, open: __, scripts: ___, ...facts } = strategy;
  const allGuarantees = texts.flatMap((text) => {
    // Ignores invalid settings here, because `resolvePlan` reports them later.
    const { options, topology } = settingsOf(text, given, strategy, new Problems());
    return options === null
      ? []
      : [{ of: argumentsOf(options, topology), guarantees: strategy.guarantees(options, topology) }];
  });
  // Converts to JSON and back to remove functions, because functions cannot be sent to another process.
  return JSON.parse(JSON.stringify({ kind: 'described', facts, evaluated: allGuarantees })) as DescribeAnswer;
}

/** Sends an error from the user's code as data, because its class would be lost on the way to the parent process. */
function describeFailure(error: unknown): DescribeAnswer {
  if (!(error instanceof ThrownOnImport)) throw error;
  const { code, message, hint } = error;
  return { kind: 'described', thrownOnImport: { code, message: hideSecrets(message), hint } };
}

answerRequests((request: DescribeRequest) => describe(request).catch(describeFailure));
