import { expect, it } from 'vitest';
import { codeFrame } from './code-frame.js';

it('hides the strings of a line that look like data', () => {
  const source = `set('ann@example.com', "sk_live_4eC39HqLyjWD", 'lock:1', 'utf8', 'ECONNREFUSED', 30000)`;
  expect(codeFrame(source, 1, 100)).toEqual([`> 1 | set('?', "?", 'lock:1', 'utf8', 'ECONNREFUSED', 30000)`]);
});
