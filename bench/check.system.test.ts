import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

it('measures how long the check of a generated run takes', () => {
  const program = fileURLToPath(new URL('./check.js', import.meta.url));
  const out = execFileSync(process.execPath, [program, '--grants', '100'], { encoding: 'utf8' });
  expect(out).toMatch(/^100 acquires: .* at most \d+ MB/m);
});
