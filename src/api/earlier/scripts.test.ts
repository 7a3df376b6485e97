import { expect, it } from 'vitest';
import { evalSha, script } from '../../index.js';

it.each([
  ['third', script('take', 'return 1', 2)],
  ['fourth', script('take', 'return 1', () => null, 2)],
])('the exported script() takes the number of keys as its %s argument', (_, declared) => {
  expect(evalSha(declared, 'lock', 'counter', 'token').args).toEqual([declared.sha, 2, 'lock', 'counter', 'token']);
});
