import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { RunStore } from './run-folder.js';

it.each([
  ['redlock+1-42', 'redlock+1-42'],
  ['Schlüssel lock-42', 'Schlussel-lock-42'],
  ['=1+1 "$HOME"/../\n\u001b[31m-42', '1+1-HOME-..-31m-42'],
  ['🔒-42', '42'],
  [`${'long'.repeat(80)}-42`, `${'long'.repeat(15)}${'long'.repeat(15).slice(3)}-42`],
])('the folder of the run %j needs no quotes', (what, name) => {
  const out = mkdtempSync(join(tmpdir(), 'run-folder-'));
  try {
    const { where } = RunStore.named(out, what, new Date('2026-01-01T12:00:00Z'), () => {});
    expect(basename(where)).toBe(`20260101T120000Z-${name}`);
  } finally {
    rmSync(out, { recursive: true });
  }
});
