/**
 * Says which servers outside the test a user's lock may connect to. The permission is stored in an environment variable,
 * so that child processes and threads inherit it.
 */

export interface Permission {
  /** True with `--allow-other-servers`. */
  readonly allowsAll: boolean;
  /** The addresses that the user has confirmed. With `allowsAll`, those that lockbench has already shown. */
  readonly known: readonly string[];
}

export const noPermission: Permission = { allowsAll: false, known: [] };

const variable = 'LOCKBENCH_OTHER_SERVERS';

export function setPermission(permission: Permission): void {
  process.env[variable] = JSON.stringify(permission);
}

export function currentPermission(): Permission {
  const text = process.env[variable];
  return text === undefined ? noPermission : (JSON.parse(text) as Permission);
}

const runningCalls: boolean[] = [];

/** Runs a function of the API. Calls that overlap share one environment, so all of them must allow other servers. */
export async function withPermission<T>(allowsAll: boolean, work: () => Promise<T>): Promise<T> {
  const update = (): void => {
    if (runningCalls.length === 0) delete process.env[variable];
    else setPermission({ allowsAll: runningCalls.every(Boolean), known: [] });
  };
  runningCalls.push(allowsAll);
  update();
  try {
    return await work();
  } finally {
    runningCalls.splice(runningCalls.indexOf(allowsAll), 1);
    update();
  }
}
