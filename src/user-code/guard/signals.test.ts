import { spawn } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { startTimeOf } from '../../base/process-identity.js';
import { allowPrograms, Project } from './guard.testing.js';

it('skips a signal to another process or its group, but not signal 0', async () => {
  const other = spawn('sleep', ['60'], { detached: true });
  onTestFinished(() => void other.kill());
  const { said, blocked } = await new Project().run(`say(process.kill(${other.pid}, 0));
    say([process.kill(${other.pid}), process.kill(-${other.pid}, 'SIGKILL')]);
    try { process.kill(2 ** 30); } catch ({ code }) { say(code); }`);
  expect(said).toEqual([true, [true, true], 'ESRCH']);
  expect(startTimeOf(other.pid!)).not.toBeNull();
  expect(blocked).toEqual([expect.stringContaining(`signal process -${other.pid}, process ${other.pid} (app.mjs:4)`)]);
});

it('lets the code signal itself, its programs, their groups and their children', async () => {
  const { said, blocked } = await new Project().run(
    `process.kill(process.pid, 'SIGCONT');
    const child = cp.spawn('sleep', ['60'], { detached: true });
    process.kill(-child.pid);
    say(await once(child, 'exit'));
    const shell = cp.exec('sleep 60 & echo $!; wait $!');
    process.kill(Number(await once(shell.stdout, 'data')));
    say(await once(shell, 'exit'));`,
    { before: allowPrograms },
  );
  expect([said, blocked]).toEqual([
    [
      [null, 'SIGTERM'],
      [143, null],
    ],
    [],
  ]);
});
