import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { wrap } from '../reports/shared/text.js';
import { commandLine, commandVariable, nameOfProgram, splitAtCommand, withFullStop } from './command-line.js';
import { commandHelp } from '../cli/help.js';

const folder = mkdtempSync(join(tmpdir(), 'command-line-'));
const project = join(folder, 'app');
mkdirSync(join(project, 'node_modules', '.bin'), { recursive: true });
writeFileSync(join(project, 'node_modules', '.bin', 'lockbench'), '');
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  ['in a project', '/a/bench', join(project, 'src'), {}, 'npx lockbench'],
  ['by pnpm', '/a/bench', project, { npm_config_user_agent: 'pnpm/10.0.0 npm/?' }, 'pnpm lockbench'],
  ['from a global installation', '/usr/bin/bench', folder, { PATH: '/bin:/usr/bin' }, 'bench'],
  ['from the PATH, in a project', '/clone/src/bin/bench', project, { PATH: '/clone/src/bin' }, 'bench'],
  ['by npx', '/a/node_modules/.bin/bench', project, { PATH: '/a/node_modules/.bin' }, 'npx lockbench'],
  ['by its path', '/my tools/bin.mjs', folder, {}, "node '/my tools/bin.mjs'"],
])('names the program that was started %s', (_, script, cwd, env, name) =>
  expect(nameOfProgram(script, cwd, env)).toBe(name),
);

it('keeps a command in one line of its own, without a full stop', () => {
  const command = commandLine("simulate './a very  long name of a lock.mjs' --env REDIS_URL --story 12");
  expect(wrap(withFullStop(`To see what happens: ${command}`), 30)).toEqual(['To see what happens:', `  ${command}`]);
});

it('tells each command from a sentence that starts with the name of the program', () => {
  vi.stubEnv(commandVariable, 'lockbench');
  onTestFinished(() => void vi.unstubAllEnvs());
  const sentence = 'At 1s: lockbench checked the primary.';
  expect(splitAtCommand(sentence)).toEqual([sentence, null]);
  for (const word of ['--plan', ...Object.keys(commandHelp)])
    expect(splitAtCommand(`${sentence} Run: lockbench ${word} a`)[1]).toBe(`lockbench ${word} a`);
});
