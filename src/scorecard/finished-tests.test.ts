import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FinishedTests } from './finished-tests.js';

it("keeps the tests of a user's lock apart for each version of its code", () => {
  const folder = mkdtempSync(join(tmpdir(), 'finished-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const lock = join(folder, 'lock.mjs');
  const keyOf = (file: string | null, code: string): string => {
    writeFileSync(lock, code);
    return new FinishedTests(join(folder, 'tests.json')).keyOf({ command: 'run', plan: { strategies: [{ file }] } });
  };
  expect(keyOf(lock, 'old')).toBe(keyOf(lock, 'old'));
  expect(keyOf(lock, 'new')).not.toBe(keyOf(lock, 'old'));
  expect(keyOf(null, 'new')).toBe('run');
});
