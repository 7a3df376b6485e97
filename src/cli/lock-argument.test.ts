import { expect, it } from 'vitest';
import { optionsOf } from '../plan/command-options.js';
import type { Command } from '../plan/options.js';
import { commandHelp } from './help.js';
import { parseArguments } from './parse.js';

const commands = Object.keys(commandHelp) as Command[];
const parsed = (line: string) => parseArguments(line.split(' '), commands);

it.each<[string, object]>([
  ['./our-lock.mjs', { _: ['run'], strategy: './our-lock.mjs' }],
  ['lock.ts@nodes=3', { _: ['run'], strategy: 'lock.ts@nodes=3' }],
  ['exec:./lock.php', { _: ['run'], strategy: 'exec:./lock.php' }],
  ['redlock@quorum=all,single', { _: ['run'], strategy: 'redlock@quorum=all,single' }],
  ['single ./a.mjs --strategy redlock', { _: ['run'], strategy: ['single', './a.mjs', 'redlock'] }],
  ['conform peers', { _: ['conform'], strategy: 'peers' }],
  ['calibrate ./a.mjs', { _: ['calibrate'], strategy: './a.mjs' }],
  ['simulate --strategy ./a.mjs', { _: ['simulate', './a.mjs'] }],
  ['compare --strategy ./a.mjs --against main', { _: ['compare', './a.mjs'] }],
  ['compare single ./a.mjs', { _: ['compare'], baseline: 'single', candidate: './a.mjs' }],
  ['compare ./a.mjs --baseline single', { _: ['compare'], baseline: 'single', candidate: './a.mjs' }],
  ['scorecard ./a.mjs --strategy etcd', { _: ['scorecard', './a.mjs'], strategy: ['etcd'] }],
  ['scorecard single', { _: ['scorecard'], strategy: ['single'] }],
])('reads %s', async (line, args) => {
  expect(await parsed(line)).toMatchObject(args);
});

it.each([
  ['simulate ./a.mjs --strategy ./b.mjs', 'too many arguments: ./b.mjs'],
  ['compare ./a.mjs ./b.mjs --against main', 'too many arguments: ./b.mjs'],
  ['simulat ./a.mjs', 'there is no command "simulat"'],
  ['redis://localhost:6379/lock.js', 'there is no command'],
])('refuses %s', async (line, text) => {
  await expect(parsed(line)).rejects.toThrow(text);
});

it.each(commands)('the help of %s names only its own options, and its examples parse', async (command) => {
  const options = optionsOf(command);
  const texts = Object.values(options).map(({ help, defaultText }) => `${help} ${defaultText}`);
  const named =
    texts
      .join(' ')
      .replace(/also --\w+/gi, '')
      .match(/(?<=--)[a-z-]+/g) ?? [];
  expect(named.filter((name) => !(name in options))).toEqual([]);
  for (const [line] of commandHelp[command].examples) await parsed(line);
});

it.each<Command>(['run', 'scorecard', 'simulate', 'compare', 'calibrate', 'conform'])(
  'the help of %s has an example with the lock of the user',
  (command) => {
    expect(commandHelp[command].examples.map(([line]) => line).join('\n')).toContain('./our-lock.mjs --env REDIS_URL');
  },
);
