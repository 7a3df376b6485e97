import { describe, expect, it } from 'vitest';
import { combinationsOf, variedOptions } from './sweep.js';

describe('options with several values', () => {
  it.each([
    [{ contenders: '16,1,4' }, [{ name: 'contenders', values: ['1', '4', '16'] }]],
    [{ ttl: '2s,200ms' }, [{ name: 'ttl', values: ['200ms', '2s'] }]],
    [{ retry: 'fixed:200ms, uniform' }, [{ name: 'retry', values: ['fixed:200ms', 'uniform'] }]],
    [{ latency: ['1ms,20ms', '5ms'] }, [{ name: 'latency', values: ['1ms,20ms', '5ms'] }]],
  ])('are found in %j', (given, expected) => expect(variedOptions(given)).toEqual(expected));

  it.each([
    { contenders: '4', ttl: '2s' },
    { strategy: 'single,redlock', redis: 'one:6379,two:6379', fault: ['cut:1@1s', 'cut:2@2s'], latency: '1ms,20ms' },
    // An option that is set twice by accident must stay an error.
    { ttl: ['1s', '2s'] },
  ])('are not found in %j', (given) => expect(variedOptions(given)).toEqual([]));

  it.each([
    [{ ttl: '1,5s' }, 'Did you mean 1.5s?'],
    [{ ttl: '0,5s' }, 'Did you mean 0.5s?'],
    [{ hold: '0,5ms' }, 'Did you mean 0.5ms?'],
    [{ wait: '1,5s,10s' }, 'a comma separates several values'],
  ])('need a unit for each duration or for none: %j', (given, words) => {
    expect(() => variedOptions(given)).toThrow(words);
  });

  it('are combined with each other', () => {
    const options = variedOptions({ contenders: '1,4', ttl: '200ms,2s' });
    expect(combinationsOf(options)).toEqual([
      { contenders: '1', ttl: '200ms' },
      { contenders: '1', ttl: '2s' },
      { contenders: '4', ttl: '200ms' },
      { contenders: '4', ttl: '2s' },
    ]);
  });

  it('can have only a limited number of combinations', () => {
    const values = Array.from({ length: 40 }, (_, at) => String(at + 1));
    const options = ['contenders', 'keys'].map((name) => ({ name, values }));
    expect(() => combinationsOf(options)).toThrow('1,600 combinations');
  });
});
