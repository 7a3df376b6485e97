/**
 * Makes Node on Linux look like another system, with `NODE_OPTIONS=--import=…`: /proc is hidden, and the platform is that in
 * the variable LOOKS_LIKE. Default: macOS. It is no test of a real Mac.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

// Packages of the test runner choose their native parts by the platform.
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
syncBuiltinESMExports();
