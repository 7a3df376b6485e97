import { afterAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../src/cli/testing.js';
import { commandLines } from './command-lines.js';
import { runCommandLine } from './run-command-line.js';

afterAll(removeTempFolders);

const lines = commandLines(1, 12)
  .map((words) => words.join(' '))
  .filter((line) => !/etcd|postgres/.test(line));

it.each(lines)('the first screen matches the figures: %s', { tags: ['long'] }, async (line) => {
  const { problems, screen } = await runCommandLine(line.split(' '), makeTempFolder());
  expect(problems, screen).toEqual([]);
});
