/**
 * Makes Node on Linux look like another operating system. Load it with `NODE_OPTIONS=--import=…`. It hides /proc,
 * and sets `process.platform` to the environment variable LOOKS_LIKE. Default: darwin. This does not replace a test on
 * a real Mac.
 */
import childProcess, { type SpawnOptions } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

// Code in node_modules must see the real platform, because it uses the platform to choose native add-ons.
const isOurs = (): boolean => !/node_modules/.test(new Error().stack!.split('\n')[3] ?? '');
const platform = process.env['LOOKS_LIKE'] ?? 'darwin';
const real = process.platform;
Object.defineProperty(process, 'platform', { get: () => (isOurs() ? platform : real) });

for (const name of [
  'existsSync',
  'openSync',
  'readFileSync',
  'readdirSync',
  'readlinkSync',
  'statSync',
  'writeFileSync',
] as const) {
  const hidden = new Proxy(fs[name] as (...args: unknown[]) => unknown, {
    apply: (original, self, [path, ...rest]: unknown[]) =>
      original.call(
        self,
        typeof path === 'string' && path.startsWith('/proc/') ? `/no${path}` : path === '/proc' ? '/no/proc' : path,
        ...rest,
      ),
  });
  Reflect.set(fs, name, hidden);
}

// Also loads this file in Node.js child processes that do not inherit NODE_OPTIONS.
childProcess.spawn = new Proxy(childProcess.spawn, {
  apply(original, self, given: [string, string[], SpawnOptions?]) {
    const [program, words, options] = given;
    const isLost = program === process.execPath && options?.env !== undefined && !('NODE_OPTIONS' in options.env);
    return Reflect.apply(
      original,
      self,
      isLost ? [program, [`--import=${import.meta.url}`, ...words], options] : given,
    );
  },
});
syncBuiltinESMExports();
