import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { numbered } from '../../base/placeholders.js';
import { epochMs } from '../test-cases/test-case.js';
import { Written } from '../test-cases/written.testing.js';
import { requestText } from './words.js';

it.each([
  [['insert into runs default values returning id'], ':1', '1 row'],
  [['delete from runs'], ':0', '0 rows'],
  [['select id from runs'], '+1', '1'],
  [['select id from runs'], '+no row', 'no row'],
  [['select owner from runs'], '+ann', '<1>'],
  [['DEL', 'the-lock'], ':1', '1'],
])('tells a row count from a value in the reply to %j', (words, reply, text) => {
  const { history } = new Written().sends('A', 0, '', reply);
  const request = { ...history.requests[0], commands: [words] };
  expect(numbered(requestText(history, request))).toBe(`${words.join(' ')} → ${text}`);
});

it('shows the name, the TTL, a fencing token and a time of the test case, and knows its scripts', () => {
  const script = "redis.call('get')";
  const { history } = new Written().works('A', 10, 20, { fence: 33n }).sends('A', 0, `eval ${script} 0`, ':1');
  const known = `the-lock ${history.ttlMs} 33 ${epochMs + 5000}`;
  const commands = [['evalsha', createHash('sha1').update(script).digest('hex'), '0', ...known.split(' '), '34']];
  const text = requestText({ ...history, isVirtual: true }, { ...history.requests[0], commands });
  expect(numbered(text)).toBe(`script(GET) ${known} <1> → 1`);
});
