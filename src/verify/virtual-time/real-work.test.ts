import { describe, expect, it } from 'vitest';
import { allowPrograms, Project } from '../../user-code/guard/guard.testing.js';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);

/** Treats all later code as simulated. With consent to programs, only the simulation can refuse one. */
const simulating = `${allowPrograms}
  const { refuseRealWork } = await import(${urlOf('./real-work.js')});
  const { Replacements } = await import(${urlOf('./replacements.js')});
  refuseRealWork(new Replacements(), { current: {} }, () => false, (error) => { throw error; });`;
const attempting = `export function attempt(command) {
  try { cp.execSync(command); say('started'); } catch (error) { say(error.message); }
}`;
const refused: unknown = expect.stringContaining('a lock that starts other programs');

describe('a simulated lock', () => {
  it('may start a read-only query while it loads, but not in a call', async () => {
    const { said } = await new Project().run(`${attempting} attempt('uname -m');`, {
      before: simulating,
      after: "await callAsLock(async () => app.attempt('uname -m'));",
    });
    expect(said).toEqual(['started', refused]);
  });

  it('may not use navigator.locks, which all simulated processes would share', async () => {
    const code = "try { await navigator.locks.request('a', () => say('got')); } catch (error) { say(error.message); }";
    const { said } = await new Project().run(code, { before: simulating });
    expect(said).toEqual([expect.stringContaining('a lock that uses navigator.locks')]);
  });

  it('may start no other program while it loads', async () => {
    const project = new Project('old');
    const { said } = await project.run(`${attempting} attempt('rm old');`, { before: simulating });
    expect([project.files(), said]).toEqual([{ old: 'old' }, [refused]]);
  });
});
