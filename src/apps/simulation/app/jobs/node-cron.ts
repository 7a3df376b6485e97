/** Finds the running tasks of node-cron 3 and 4. A task of another form keeps its timer, which the report names. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { around } from '../../../../user-code/guard/around.js';
import { cronFacts, type Handler, type Watcher } from './handler.js';

interface Task {
  stop(): unknown;
  // Version 4.
  readonly cronExpression: string;
  readonly timeMatcher: { getNextMatch(date: Date): Date };
  readonly runner?: {
    readonly runCoordinator?: unknown;
    isStarted(): boolean;
    onMatch(date: Date, execution: object): unknown;
  };
  // Version 3.
  readonly _task: { _execution(date: Date): unknown };
  readonly _scheduler?: {
    readonly timeout: unknown;
    readonly timeMatcher: { readonly expressions: readonly string[]; match(date: Date): boolean };
  };
}

const [minuteMs, yearMs] = [60_000, 366 * 86_400_000];

/** Version 3 can only say whether a time matches. All time zones differ by quarters of an hour. */
function nextMatch({ timeMatcher }: NonNullable<Task['_scheduler']>, afterMs: number): number {
  const [seconds, minutes] = timeMatcher.expressions.map((one) => one.split(',').map(Number));
  for (let minute = Math.floor(afterMs / minuteMs); minute * minuteMs < afterMs + yearMs; minute += 1) {
    const ms = seconds!.map((second) => minute * minuteMs + 1000 * second).find((one) => one > afterMs);
    if (ms !== undefined && minutes!.some((one) => one % 15 === minute % 15) && timeMatcher.match(new Date(ms)))
      return ms;
  }
  return afterMs + yearMs;
}

function handlerOf(task: Task, at: number): Handler | [] {
  const { runner, _scheduler: scheduler } = task;
  const parts =
    scheduler === undefined
      ? [Object(runner).isStarted, Object(runner).onMatch, Object(task.timeMatcher).getNextMatch]
      : [Object(task._task)._execution];
  if (parts.some((part) => typeof part !== 'function')) return [];
  // A coordinator decides outside the task which process runs it.
  if (!scheduler?.timeout && (runner?.isStarted() !== true || runner.runCoordinator !== undefined)) return [];
  const facts =
    scheduler === undefined
      ? cronFacts(task.cronExpression, (ms) => task.timeMatcher.getNextMatch(new Date(ms)).getTime())
      : cronFacts(task._task._execution.name || String(at + 1), (ms) => nextMatch(scheduler, ms));
  return {
    facts,
    takeOver: () => void task.stop(),
    async run() {
      const date = new Date(1000 * Math.floor(Date.now() / 1000));
      await (runner === undefined
        ? task._task._execution(date)
        : runner.onMatch(date, { id: 'lockbench', reason: 'scheduled' }));
      return true;
    },
  };
}

/** The package has a list of tasks for `require`, and another one for `import`. */
async function tasksIn(folder: string): Promise<readonly Task[]> {
  const { exports, main } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    main: string;
    exports?: Record<string, Record<string, { default: string }>>;
  };
  const entry = (kind: string): string => join(folder, exports?.['.']?.[kind]?.default ?? main);
  const modules = [
    createRequire(import.meta.url)(entry('require')),
    await import(pathToFileURL(entry('import')).href),
  ] as { getTasks?(): Map<string, Task> }[];
  return [...new Set(modules.flatMap((one) => [...(one.getTasks?.().values() ?? [])]))];
}

export const watchNodeCron: Watcher = (isStarting) => {
  const folders = new Set<string>();
  // An ES module cannot be patched while it loads, but its first timer shows where it is.
  around(globalThis, 'setTimeout', (args, go) => {
    const [, folder] =
      /(?:\(|at )((?:file:)?\/.*\/node_modules\/node-cron)\//.exec(isStarting() ? new Error().stack! : '') ?? [];
    if (folder !== undefined) folders.add(folder.startsWith('file:') ? fileURLToPath(folder) : folder);
    return go(args);
  });
  return async () =>
    (await Promise.all([...folders].map((folder) => tasksIn(folder).catch(() => [])))).flat().flatMap(handlerOf);
};
