/** Chooses the rule for a command that the user's code sends to a server which lockbench did not start. */
import { runIdIn } from '../base/run-keys.js';
import type { BackendName } from '../contract/index.js';
import type { NodeEndpoint } from '../servers/endpoint.js';
import { ClearingCommands, whyHarmful } from './redis/startup-commands.js';
import type { Command } from './shared/conversation.js';
import { decoded } from './shared/exchange-text.js';

/**
 * - loading: the import of the lock, which may only read and add
 * - timer: later work that follows from loading, with the same rule
 * - call: the lock's first call or its `close()`, which may do anything but clear other people's data
 */
export type Stage = 'loading' | 'timer' | 'call';

export interface StartupRule {
  /** Returns why a command must not be sent, as the end of a sentence about it. Null if it is harmless. */
  whyRefused(command: Command, stage: Stage): string | null;
  /** Takes what the server sends during the stage `call`, with one character for each byte. */
  received?(bytes: string): void;
}

/** @param hasLogin True for a server that the user has named. */
export type RuleOf = (protocol: BackendName, hasLogin: boolean) => StartupRule;

/** @param postgres The user's PostgreSQL, if lockbench can log in to it. */
export async function openStartupRules(keyPrefix: string, postgres?: NodeEndpoint): Promise<RuleOf> {
  const markOfRun = runIdIn(keyPrefix) ?? keyPrefix;
  const isOfRun = (word: string): boolean => markOfRun !== '' && word.includes(markOfRun);
  const clearing = new ClearingCommands(isOfRun);
  const redis: StartupRule = {
    whyRefused: (command, stage) => (stage === 'call' ? clearing.whyRefused(command) : whyHarmful(command, isOfRun)),
    received: (bytes) => clearing.received(bytes),
  };
  const { openSqlChecks } = await import('./postgres/startup-statements.js');
  const sqlRule = async (endpoint?: NodeEndpoint): Promise<StartupRule> => {
    const checks = await openSqlChecks(endpoint);
    return {
      whyRefused(command, stage) {
        // A timer that loading has started can renew the locks that are held.
        if (stage === 'timer' && command.some(isOfRun)) return null;
        return (stage === 'call' ? checks.whyClears : checks.whyHarmful)(decoded(command[0]));
      },
    };
  };
  const [withLogin, withoutLogin] = [await sqlRule(postgres), await sqlRule()];
  return (protocol, hasLogin) => {
    if (protocol === 'redis') return redis;
    return hasLogin ? withLogin : withoutLogin;
  };
}
