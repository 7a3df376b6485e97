import { expect, it } from 'vitest';
import { commandHelp, shortHelpText } from './help.js';

it('-h fits a screen with all commands, the examples and the most used options', () => {
  const text = shortHelpText(110);
  const wanted = [
    ...Object.values(commandHelp).map(({ words }) => words),
    'Examples:',
    '  --nodes',
    '  --clients',
    '  --redis ',
    '  --retry ',
    '  --client ',
    'redlock@fanout=sequential',
    '--help',
  ];
  expect(wanted.filter((words) => !text.includes(words))).toEqual([]);
  expect(text.split('\n').length).toBeLessThan(46);
});
