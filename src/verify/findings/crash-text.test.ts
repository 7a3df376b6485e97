import { EventEmitter } from 'node:events';
import { expect, it } from 'vitest';
import { ExitCall } from '../../user-code/user-code.js';
import { runCall } from '../test-cases/call.js';
import { crashOf } from '../test-cases/crash.js';
import { crashAdvice, crashFacts } from './crash-text.js';

function thrownByEvent(value: unknown): unknown {
  try {
    new EventEmitter().emit('error', value);
  } catch (error) {
    return error;
  }
  throw new Error('the event did not throw');
}

it.each([
  [new Error('x'), true, 'an unhandled rejection', /^Await or catch/],
  [new Error('x'), false, 'an uncaught exception', /^Catch the error/],
  [thrownByEvent(new Error('x')), false, 'an error event without a listener', /^Add a listener/],
  [thrownByEvent('x'), true, 'an error event without a listener', /^Add a listener/],
])('names the kind of crash %#, with its own advice', (error, isRejection, kind, advice) => {
  const crash = crashOf(error, isRejection);
  expect(crashFacts(crash)).toEqual([expect.stringContaining(`The process ended with ${kind}: `), false]);
  expect(crashAdvice(crash)).toMatch(advice);
});

it('gives no advice about process.exit', () => {
  expect(crashAdvice(crashOf(new ExitCall(1), false))).toBeUndefined();
});

it('says if the caller had handled the rejected error', async () => {
  const error = new Error('x');
  const order = { name: 'a', ttlMs: 1000, waitMs: 0, jobMs: 1, fails: false, extendAfterMs: null };
  await runCall({ withLock: () => Promise.reject(error) }, order, () => {});
  expect(crashFacts(crashOf(error, true))[1]).toContain('The caller had handled the same error');
});
