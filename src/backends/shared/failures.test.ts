import { describe, expect, test } from 'vitest';
import { downFailure, groupFailure, resetFailure, runsScript, serverFailure, timeoutFailure } from './failures.js';

describe('failures', () => {
  test.each([
    ['NOSCRIPT No matching script. Please use EVAL.', 'NOSCRIPT'],
    ["READONLY You can't write against a read only replica.", 'READONLY'],
    ['LOADING Redis is loading the dataset in memory', 'LOADING'],
    ['BUSY Redis is busy running a script.', 'BUSY'],
    ["OOM command not allowed when used memory > 'maxmemory'.", 'OOM'],
    ['LOADING', 'LOADING'],
  ])('"%s" is recognised by its prefix, and means not executed even for a script', (message, code) => {
    expect(serverFailure(message, false)).toEqual({ code, fate: 'not-executed', message });
    expect(serverFailure(message, true)).toEqual({ code, fate: 'not-executed', message });
  });

  test.each(['ERR syntax error', 'WRONGTYPE Operation against a key', 'OOMPH', '', 'BUSYGROUP exists'])(
    '"%s" means maybe executed for a script',
    (message) => {
      expect(serverFailure(message, false)).toMatchObject({ code: 'ERR', fate: 'not-executed' });
      expect(serverFailure(message, true)).toMatchObject({ code: 'ERR', fate: 'maybe-executed' });
    },
  );

  test('of a timeout give whole milliseconds, also for the rest of a deadline', () => {
    expect(timeoutFailure(639.99657).message).toBe('the server did not reply within 640 ms');
  });

  test('of a connection say whether the command was sent', () => {
    expect(downFailure('x')).toMatchObject({ code: 'DOWN', fate: 'not-executed' });
    expect(resetFailure('x')).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
    expect(timeoutFailure(50)).toMatchObject({ code: 'TIMEOUT', fate: 'maybe-executed' });
  });

  test('of a group say maybe executed if any of its commands may have been', () => {
    const down = downFailure('x');
    const reset = resetFailure('x');
    expect(groupFailure([null, null])).toBeNull();
    expect(groupFailure([down, down])).toBe(down);
    expect(groupFailure([down, reset])).toEqual({ ...down, fate: 'maybe-executed' });
    expect(groupFailure([null, down])).toEqual({ ...down, fate: 'maybe-executed' });
    expect(groupFailure([null, reset])).toEqual(reset);
  });

  test('runsScript recognises script commands', () => {
    expect(runsScript({ name: 'EVAL', args: [] })).toBe(true);
    expect(runsScript({ name: 'SET', args: [] })).toBe(false);
  });
});
