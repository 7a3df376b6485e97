/**
 * Says what the user's code may do outside the test: connect to other servers, and start programs or change data while
 * it loads. The permission is stored in an environment variable, so that child processes and threads inherit it.
 */

export interface ServerPermission {
  /** True with `--allow-other-servers`. */
  readonly allowsAll: boolean;
  /** The addresses that the user has confirmed. With `allowsAll`, those that lockbench has already shown. */
  readonly known: readonly string[];
}

interface Permission extends ServerPermission {
  /** True with `--allow-programs`, or after the user has agreed in a terminal. */
  readonly allowsPrograms: boolean;
  /** True with `--allow-startup-writes`. Default: false */
  readonly allowsStartupWrites?: boolean;
}

export const noOtherServers: ServerPermission = { allowsAll: false, known: [] };

const variable = 'LOCKBENCH_PERMISSION';

export function setPermission(changes: Partial<Permission>): void {
  process.env[variable] = JSON.stringify({ ...currentPermission(), ...changes });
}

export function currentPermission(): Permission {
  const text = process.env[variable];
  return text === undefined ? { ...noOtherServers, allowsPrograms: false } : (JSON.parse(text) as Permission);
}

/** Returns the option with which a printed command gets the same consent to programs as this run. */
export const consentWords = (): readonly string[] => (currentPermission().allowsPrograms ? ['--allow-programs'] : []);

/** Returns the option that a printed command needs if it uses the user's own servers again. */
export const startupWords = (): readonly string[] =>
  currentPermission().allowsStartupWrites ? ['--allow-startup-writes'] : [];

interface ApiPermission {
  readonly allowOtherServers?: unknown;
  readonly allowPrograms?: unknown;
  readonly allowStartupWrites?: unknown;
}

const runningCalls: ApiPermission[] = [];

/** Runs a function of the API. Calls that overlap share one environment, so all of them must give a permission. */
export async function withPermission<T>(given: ApiPermission, work: () => Promise<T>): Promise<T> {
  const all = (name: keyof ApiPermission): boolean => runningCalls.every((call) => call[name] === true);
  const update = (): void => {
    if (runningCalls.length === 0) delete process.env[variable];
    else
      setPermission({
        allowsAll: all('allowOtherServers'),
        known: [],
        allowsPrograms: all('allowPrograms'),
        allowsStartupWrites: all('allowStartupWrites'),
      });
  };
  runningCalls.push(given);
  update();
  try {
    return await work();
  } finally {
    runningCalls.splice(runningCalls.indexOf(given), 1);
    update();
  }
}
