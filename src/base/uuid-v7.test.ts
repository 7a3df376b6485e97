import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const from = (path: string): string => `await import(${JSON.stringify(new URL(path, import.meta.url))})`;

/** Runs code in its own process, because it replaces clocks. Returns the lines that it prints. */
async function linesOf(code: string): Promise<string[]> {
  const program = `import { randomUUIDv7 } from 'node:crypto'; ${code}`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
  return stdout.trim().split('\n');
}

it('takes the time from the simulated clock, and the rest from the seed', async () => {
  const lines = await linesOf(`const { Replacements } = ${from('../verify/virtual-time/replacements.js')};
    const { installClocks, installRandom } = ${from('../verify/virtual-time/virtual-globals.js')};
    const globals = new Replacements();
    installClocks(globals, () => 0, () => 0x0123456789ab + 0.5);
    installRandom(globals, null, () => 0, (bytes) => bytes.fill(0xcd));
    globals.publish();
    console.log(randomUUIDv7());`);
  expect(lines).toEqual(['01234567-89ab-7dcd-adcd-cdcdcdcdcdcd']);
});

it('follows a clock fault, also if the function was kept in a variable', async () => {
  const [beforeMs, uuid, afterMs] = await linesOf(`const clock = ${from('./client-clock.js')};
    clock.interceptWallClock();
    const kept = randomUUIDv7;
    clock.stepWallClock(-86_400_000);
    console.log([Date.now(), kept(), Date.now()].join('\\n'));`);
  const ms = Number.parseInt(uuid.replace('-', '').slice(0, 12), 16);
  expect(ms).toBeGreaterThanOrEqual(Number(beforeMs));
  expect(ms).toBeLessThanOrEqual(Number(afterMs));
});
