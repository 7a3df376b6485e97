/** The settings that a guarded process passes on to its programs and threads, and the messages of the guard. */
import { LockbenchError } from '../../contract/errors.js';
import { documentPath } from '../../base/documents.js';
import { announce } from './guard-folder.js';
import type { GivenAddress } from './given-addresses.js';
import type { Inspected } from './inspect-program.js';

export interface GuardSettings {
  /** The path of the `GuardFolder`. */
  readonly folder: string;
  /** The servers that may be used, as `host:port`. */
  readonly servers: readonly string[];
  /** The variables into which lockbench has put these addresses. */
  readonly variables?: readonly string[];
  /** The line at which the app has started this program or one of its parents, such as `app.mjs:7`. */
  readonly origin?: string | undefined;
  /** True for the code of a lock, whose threads may use the servers. Default: false, for an application test */
  readonly isOfLock?: boolean | undefined;
  /** True in a program that the user's code has started, and in its threads. Default: false */
  readonly isOfProgram?: boolean | undefined;
}

export const guardVariable = 'LOCKBENCH_GUARD';

/** Returns the settings of this program. If a parent has dropped the variable, no server is allowed. */
export function inheritedSettings(): GuardSettings {
  const text = process.env[guardVariable];
  return text === undefined ? { folder: '/dev/null', servers: [] } : (JSON.parse(text) as GuardSettings);
}

export const withOrigin = (program: string, { origin }: GuardSettings): string =>
  origin === undefined ? program : `${program} (started at ${origin})`;

export function variableHint(addresses: readonly GivenAddress[], settings: GuardSettings): string {
  const names = [...new Set(addresses.flatMap(({ variables }) => variables))];
  const overridden = names.find((name) => settings.variables?.includes(name));
  if (overridden !== undefined)
    return `lockbench set ${overridden}, but something overwrote it. Load files such as .env without overriding existing environment variables.`;
  if (names.length === 0)
    return `Give it the address from a variable listed in --env, as in psql "$DATABASE_URL". See ${documentPath('guards.md')}.`;
  return `Add ${names.join()} to --env, directly after another variable for the same server. If the test does not need the address, set the variable to an empty string.`;
}

/** Returns the error if a program is given another database. Otherwise, names the programs that may still find one. */
export function evaluatePrograms(programs: readonly Inspected[], settings: GuardSettings): LockbenchError | null {
  for (const { program, addresses } of programs) {
    const others = addresses.filter(({ address }) => !settings.servers.includes(address));
    if (others.length === 0) continue;
    const { address, variables, file } = others[0]!;
    const source = variables.length === 0 ? '' : ` (${variables[0]}${file === undefined ? '' : ` in ${file}`})`;
    return new LockbenchError(
      'OTHER_SERVER',
      `${withOrigin(program, settings)} is given ${address}${source}, which lockbench has not started. Nothing was sent there`,
      variableHint(others, settings),
    );
  }
  // A lock gets one such warning before its first use.
  if (settings.isOfLock) return null;
  for (const { program } of programs.filter(({ isComplete }) => !isComplete))
    announce(
      settings.folder,
      `lockbench cannot monitor the connections of ${program}, which the app is running. It must use only the addresses in the --env variables`,
    );
  return null;
}
