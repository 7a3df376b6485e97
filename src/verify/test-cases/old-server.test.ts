import { expect, it } from 'vitest';
import { missingFeature } from './newer-features.js';
import { refuseOldServer } from './old-server.js';
import { failed, Written } from './written.testing.js';

const unknown = (name: string): string => `-ERR unknown command '${name}', with args beginning with: `;

it.each([
  ['DELEX k IFEQ t', unknown('DELEX'), 'Redis 7.0.15', 'DELEX'],
  ['delex k ifeq t', unknown('delex'), 'Valkey 9.1.2', 'DELEX'],
  ['DELEXX k DELEX', unknown('DELEXX'), 'Redis 7.0.15', undefined],
  ['EVAL HPEXPIRE', '-ERR Unknown Redis command called from script', 'Redis 7.2.4', 'HPEXPIRE'],
  ['SET k t IFEQ t PX 9', '-ERR syntax error', 'Redis 8.2.1', 'SET ... IFEQ'],
  ['SET k t IFEQ t NX', '-ERR syntax error', 'Redis 8.4.0', undefined],
  ['SET k t IFEQ t NX', '-ERR syntax error', 'Redis 8.10.0', undefined],
  ['SET k t IFEQ t NX', '-ERR syntax error', 'Valkey 8.1.0', undefined],
  ['SET k t NX PX 9 GET', '-ERR syntax error', 'Redis 6.2.14', 'SET ... NX GET'],
  ['SET k t GET NX', '-ERR syntax error', 'Redis 6.0.16', 'SET ... NX GET'],
  ['SET k t NX GET XX', '-ERR syntax error', 'Redis 7.0.15', undefined],
  ['SET k t NX PXX 9', '-ERR syntax error', 'Redis 6.2.14', undefined],
  ['EVAL get set NX PXX', '-ERR syntax error', 'Redis 6.2.14', undefined],
  ['EVALSHA_RO 1a 1 k', unknown('EVALSHA_RO'), 'Redis 6.2.14', 'EVALSHA_RO'],
  ['SET k t IFEQQ t', '-ERR syntax error', 'Redis 7.0.15', undefined],
])('%s → %s on %s lacks %s', (command, reply, server, name) => {
  expect(missingFeature(command.split(' '), reply, server)?.name).toBe(name);
});

const check =
  ({ history }: Written) =>
  () =>
    refuseOldServer(history, 'Redis 7.0.15', 'the-lock');
const rejected = (written: Written, name: string): Written =>
  written.sends('A', 101, `${name} the-lock`, unknown(name));
const held = (more = {}): Written => new Written().holds('A', 0, 100, more);

it('refuses a server whose age makes a call fail, or a release do nothing', () => {
  const message = /uses HGETDEL, which Redis 7\.0\.15 does not have\. It needs Redis 8\.0 or Valkey 9\.1/;
  expect(check(rejected(held(failed('release', 100)), 'HGETDEL'))).toThrow(message);
  expect(check(rejected(held(), 'DELEX'))).toThrow(expect.objectContaining({ code: 'OLD_SERVER' }));
});

it('accepts a fallback and an optional command, and leaves a misspelled command to the checks', () => {
  expect(check(rejected(held(), 'DELEX').deletes('A', 102))).not.toThrow();
  expect(check(rejected(held(), 'HPEXPIRE'))).not.toThrow();
  expect(check(rejected(held(failed('release', 100)), 'DELLEX'))).not.toThrow();
});
