import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

// Needs its own process, because Node.js warns about a negative delay only once.
it('waits for a deadline that has passed, without a warning', async () => {
  const program = `const clock = await import(${JSON.stringify(new URL('./clock.js', import.meta.url))});
    const never = { onCancel: () => () => {} };
    const waits = [clock.backgroundDelay, clock.delay, clock.sleep, clock.sleepAbout];
    await Promise.all([...waits.map((wait) => wait(-0.1, never)), clock.delay(5)]);
    console.log('woke');`;
  const ended = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
  expect(ended).toEqual({ stdout: 'woke\n', stderr: '' });
});
