import { expect, it } from 'vitest';
import { replicaWaitOf } from './replica-wait.js';
import { Written } from './written.testing.js';

const acquiring = (...commands: string[]): Written =>
  commands
    .reduce((written, command) => written.sends('A', 11, command, ':2'), new Written().takes('A', 10))
    .works('A', 12, 100);

it.each([
  ['the WAIT of an acquire', acquiring('wait 2 100'), { replicas: 2, timeoutMs: 100 }],
  ['the most demanding one', acquiring('WAIT 1 50', 'WAIT 3 0', 'WAIT 2 50'), { replicas: 3, timeoutMs: 0 }],
  ['none inside MULTI', acquiring('multi', 'WAIT 2 50', 'EXEC'), { replicas: 0, timeoutMs: 0 }],
  ['one after EXEC', acquiring('MULTI', 'exec', 'WAIT 2 50'), { replicas: 2, timeoutMs: 50 }],
  ['none from a release', acquiring().sends('A', 101, 'WAIT 2 100', ':2'), { replicas: 0, timeoutMs: 0 }],
  ['nothing without traffic', new Written().works('A', 12, 100), undefined],
  ['nothing from PostgreSQL', new Written({ serverName: 'PostgreSQL' }).holds('A', 10, 100), undefined],
])('reads %s', (_, { history }, expected) => expect(replicaWaitOf(history)).toEqual(expected));
