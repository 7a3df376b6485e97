import { expect, it } from 'vitest';
import { optionsOf } from '../plan/command-options.js';
import type { Command } from '../plan/options.js';
import { commandHelp, helpText, overviewText } from './help.js';
import { parseArguments } from './parse.js';
import { bench } from './testing.js';

const commands = Object.keys(commandHelp) as Command[];
const wordsOf = (line: string): string[] => line.replaceAll("'", '').split(' ');

it('--help is a map of at most 60 lines, also in a narrow terminal', () => {
  const text = overviewText(80);
  const wanted = [
    ...Object.values(commandHelp).map(({ words }) => `  ${words}  `),
    ...'strategy nodes clients redis retry client against story like'.split(' ').map((name) => `  --${name} `),
    'Examples:',
    'lockbench COMMAND --help',
    'lockbench run --help',
  ];
  expect(wanted.filter((words) => !text.includes(words))).toEqual([]);
  expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(60);
});

it('each example and option of --help is valid for its command', async () => {
  const text = overviewText(110);
  const examples = [...text.matchAll(/^ {4}npx lockbench (.*)/gm)].map(([, line]) => line);
  const options = [...text.matchAll(/^ {2}(--\S+ \S+) +(?:(\w+): )?/gm)].map(
    ([, words, command = 'run']) => `${command} ${words}`,
  );
  expect([examples.length, options.length]).toEqual([5, 18]);
  for (const line of [...examples, ...options]) await parseArguments(wordsOf(line), commands);
});

it.each(commands)('%s --help has all options of that command', (command) => {
  const listed = helpText(110, command).match(/(?<=^ {2}--)[\w-]+/gm);
  expect(listed?.toSorted()).toEqual([...Object.keys(optionsOf(command)), 'help', 'version'].sort());
});

it.each([
  ['--help', 'Usage: npx lockbench [COMMAND]'],
  ['run -h', 'lockbench [run] [LOCK...]: '],
  ['compare --against main --help', 'lockbench compare [LOCK...]: '],
])('%s begins with "%s"', async (line, start) => {
  const { code, out } = await bench(wordsOf(line)).ended;
  expect([code, out.slice(0, start.length)]).toEqual([0, start]);
});

it.each([
  ['--frobnicate', 'run'],
  ['./our-lock.mjs --frobnicate', 'run'],
  ['simulate single --frobnicate', 'simulate'],
  ['compare --against', 'compare'],
])('the error for %s points to the help of %s', async (line, command) => {
  await expect(parseArguments(wordsOf(line), commands)).rejects.toMatchObject({
    hint: `To see all options: npx lockbench ${command} --help`,
  });
});

it('the help fits a narrow terminal', async () => {
  const env = { ...process.env, NODE_OPTIONS: '--import=data:text/javascript,process.stdout.columns=80' };
  const { out } = await bench(['simulate', '--help'], { env }).ended;
  expect(out).toBe(helpText(80, 'simulate'));
});
