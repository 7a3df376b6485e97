import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readSmallFile, readTextFile } from './small-file.js';

const text = '{"name":"größe"}';

it.each([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${text}`)],
  ['UTF-16LE', Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['UTF-16BE', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
])('reads a file in %s', (_, bytes) => {
  const folder = mkdtempSync(join(tmpdir(), 'lockbench-text-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'plan.json');
  writeFileSync(path, bytes);
  expect(readTextFile(path)).toBe(text);
  expect(readSmallFile(path)).toBe(text);
});
