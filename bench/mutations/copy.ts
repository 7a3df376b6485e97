/** Runs tests in a copy of the compiled code, so that no planted bug reaches the clone. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { newTempFolder } from '../../src/base/temp-folder.js';

const root = join(import.meta.dirname, '..', '..', '..');
const linked = ['node_modules', '.git'];

/** Returns the folder of a new copy. Its parent is for other temporary files. Both are removed when this process ends. */
export function copyProject(): string {
  const parent = newTempFolder('lockbench-mutations-');
  process.once('exit', () => rmSync(parent, { recursive: true, force: true, maxRetries: 5 }));
  const copy = join(parent, 'lockbench');
  mkdirSync(copy);
  for (const name of readdirSync(root)) {
    if (linked.includes(name)) symlinkSync(join(root, name), join(copy, name));
    else cpSync(join(root, name), join(copy, name), { recursive: true, preserveTimestamps: true });
  }
  return copy;
}

export const hang = 'the tests do not end';

interface TestRun {
  /** Arguments for vitest. */
  readonly words: readonly string[];
  readonly variables?: Readonly<Record<string, string>>;
  /** Default: 15 minutes */
  readonly limitMs?: number;
}

/** Returns the first failure, or `hang`. Null if all tests pass. */
export async function firstFailure(
  copy: string,
  { words, variables, limitMs = 900_000 }: TestRun,
): Promise<string | null> {
  const vitest = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', '--bail=1', ...words], {
    cwd: copy,
    env: { ...process.env, ...variables },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  let output = '';
  for (const stream of [vitest.stdout, vitest.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  // Ends the whole process group, because a worker in an endless loop outlives vitest.
  const kill = (): void => {
    try {
      process.kill(-Number(vitest.pid), 'SIGKILL');
    } catch {
      // All processes have ended already.
    }
  };
  const timer = setTimeout(kill, limitMs);
  process.prependListener('exit', kill);
  const [code] = (await once(vitest, 'close')) as [number | null];
  clearTimeout(timer);
  process.off('exit', kill);
  kill();
  if (code === 0) return null;
  if (code === null) return hang;
  if (!/^\d+ passed, [1-9]\d* failed/m.test(output)) throw new Error(`vitest could not run the tests:\n${output}`);
  return /^failed:\n\s*(.{1,150})/m.exec(output)?.[1] ?? 'an unhandled error';
}
