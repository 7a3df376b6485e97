import { expect, it } from 'vitest';
import { lastErrorReply } from './error-reply.js';

it.each([
  [['+OK', '-NOSCRIPT No matching script'], null],
  [["-ERR unknown subcommand 'SETINFO'. Try CLIENT HELP."], null],
  [['-OOM no memory', '-WRONGPASS invalid pair\r\n', '-NOSCRIPT No matching script'], 'WRONGPASS invalid pair'],
  [["-ERR unknown command 'auth', with args beginning with: 'other'"], "ERR unknown command 'auth'"],
  [["-ERR Syntax error in HELLO option 's3cret'"], 'ERR Syntax error in HELLO option'],
])('after the replies %j, the last error is %s', (answers, text) => {
  expect(lastErrorReply([{ answers }])).toBe(text);
});
