// @module-tag long
/**
 * Tests strategy files that end the process or block it forever. Every command must fail with an error, and Ctrl-C must
 * still work.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import { bench, makeTempFolder, processesIn, processesLeftIn, removeTempFolders } from '../testing.js';
import { eachCase, long } from '../../base/cases.testing.js';

const single = new URL('../../../strategies/single.js', import.meta.url).href;
const acquiring = (instead: string): string => `import single from '${single}';
  export default { ...single, name: 'hostile', async open(...args) {
    const session = await single.open(...args);
    let calls = 0;
    session.acquire = function (...args) {
      calls += 1;
      if (calls > 20) ${instead}
      return Object.getPrototypeOf(session).acquire.apply(session, args);
    };
    return session;
  } };`;
const files = {
  'ends at import': 'process.exit(0); export default {};',
  'ends in guarantees()': `import single from '${single}'; export default { ...single, name: 'hostile', guarantees() { process.exit(0); } };`,
  'ends from a timer': `import single from '${single}'; setTimeout(() => process.exit(0), 300); export default { ...single, name: 'hostile' };`,
  'ends in acquire()': acquiring('process.exit(0);'),
  'blocks for ever in acquire()': acquiring('for (;;);'),
} as const;

const commands = {
  run: ['--strategy', './hostile.mjs', '--duration', '1s', '--warmup', '100ms'],
  'run in processes': ['--strategy', './hostile.mjs', '--duration', '1s', '--warmup', '100ms', '--isolate', 'process'],
  compare: ['compare', '--baseline', './hostile.mjs', '--candidate', 'single', '--budget', '10s'],
  conform: [
    'conform',
    '--strategy',
    './hostile.mjs',
    '--client',
    'ioredis',
    '--case',
    // The last two cases wait for TTLs of 150 and 250 ms, so a timer of 300 ms fires before they end.
    'grants-at-most-one-simultaneous-request,expires-after-its-ttl,stays-held-until-lease-ends',
  ],
  ci: ['ci', '--config', 'ci.json'],
} as const;

function roomWith(source: string): string {
  const room = makeTempFolder();
  writeFileSync(join(room, 'hostile.mjs'), source);
  writeFileSync(join(room, 'ci.json'), JSON.stringify({ run: { strategy: './hostile.mjs', duration: '1s' } }));
  return room;
}

afterAll(removeTempFolders);

describe('a strategy file', () => {
  eachCase(
    [
      ['ends at import', 'run'],
      ['ends at import', 'ci'],
      ['ends in guarantees()', 'compare'],
      ['ends in guarantees()', 'conform'],
      ['ends in acquire()', 'run'],
      long(['ends in acquire()', 'conform']),
      long(['blocks for ever in acquire()', 'run']),
      long(['ends from a timer', 'run']),
      long(['ends from a timer', 'run in processes']),
      long(['ends from a timer', 'compare']),
      long(['ends from a timer', 'conform']),
      long(['ends in acquire()', 'run in processes']),
      long(['ends in acquire()', 'compare']),
      long(['blocks for ever in acquire()', 'run in processes']),
      long(['blocks for ever in acquire()', 'compare']),
      long(['blocks for ever in acquire()', 'conform']),
    ] as const,
    'that %s makes %s fail',
    async (when, command) => {
      const atOnce = when.includes('import') || when.includes('guarantees');
      const { code, err } = await bench(commands[command], { room: roomWith(files[when]) }).ended;
      expect(err).not.toContain('please report it');
      expect(code).toBe(atOnce ? 2 : command === 'conform' ? 5 : 6);
      if (atOnce)
        expect(err).toContain('the strategy ./hostile.mjs cannot be loaded: the process ended with exit code 0');
    },
  );
});

describe('a strategy file that blocks for ever at import', { timeout: 90_000 }, () => {
  it.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGKILL', null],
  ] as const)('leaves nothing behind after %s', async (signal, expected) => {
    const running = bench(['--strategy', './hostile.mjs'], { room: roomWith('for (;;);') });
    while (processesIn(running.room).length < 2) await delay(20);
    running.kill(signal);
    expect((await running.ended).code).toBe(expected);
    expect(await processesLeftIn(running.room)).toEqual([]);
  });

  it('is refused after a time limit', async () => {
    const { code, err } = await bench(['--strategy', './hostile.mjs', '--load-timeout', '1s'], {
      room: roomWith('for (;;);'),
    }).ended;
    expect(err).toContain('cannot be loaded: the process did not respond within 4 s');
    expect(err).toContain('--load-timeout');
    expect(code).toBe(2);
  });
});
