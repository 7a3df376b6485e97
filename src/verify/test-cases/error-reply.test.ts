import { expect, it } from 'vitest';
import { lastErrorReply } from './error-reply.js';

it.each([
  [['+OK', '-NOSCRIPT No matching script'], null],
  [["-ERR unknown subcommand 'SETINFO'. Try CLIENT HELP."], null],
  [["-NOPERM User app has no permissions to run the 'client|setinfo' command"], null],
  [["-NOPERM User app has no permissions to run the 'client|maint_notifications' command"], null],
  [["-NOPERM this user has no permissions to run the 'client' command or its subcommand"], null],
  [['-OOM no memory', "-NOPERM this user has no permissions to run the 'info' command"], 'OOM no memory'],
  ...['set', 'client|id'].map((name): [string[], string] => {
    const text = `NOPERM User info has no permissions to run the '${name}' command`;
    return [[`-${text}`], text];
  }),
  [['-NOPERM No permissions to access a key'], 'NOPERM No permissions to access a key'],
  [['-OOM no memory', '-WRONGPASS invalid pair\r\n', '-NOSCRIPT No matching script'], 'WRONGPASS invalid pair'],
  [
    ["-ERR unknown command 'auth', with args beginning with: 'other'"],
    "ERR unknown command 'auth', with args beginning with: '?'",
  ],
  [["-ERR Syntax error in HELLO option 's3cret'"], "ERR Syntax error in HELLO option '?'"],
])('after the replies %j, the last error is %s', (answers, text) => {
  expect(lastErrorReply([{ answers }])).toBe(text);
});
