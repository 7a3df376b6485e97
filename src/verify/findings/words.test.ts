import { expect, it } from 'vitest';
import { Written } from '../test-cases/written.testing.js';
import { requestText } from './words.js';

it.each([
  [['insert into runs default values returning id'], ':1', '1 row'],
  [['delete from runs'], ':0', '0 rows'],
  [['select id from runs'], '+1', '1'],
  [['DEL', 'the-lock'], ':1', '1'],
])('tells a row count from a value in the reply to %j', (words, reply, text) => {
  const [request] = new Written().sends('A', 0, '', reply).history.requests;
  expect(requestText({ ...request, commands: [words] })).toBe(`${words.join(' ')} → ${text}`);
});
