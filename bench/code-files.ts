import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codeLike, type Design } from '../src/cli/generated-lock.js';

/** Writes the lock of `lockbench init --like` to `results/code/`, compiled like a library, and returns its path. */
export function codeFile(design: Design, client: 'ioredis' | 'node-redis'): string {
  const folder = join(import.meta.dirname, '..', '..', 'results', 'code');
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `like-${design}-on-${client}.mjs`);
  writeFileSync(file, codeLike(design, file, new Set([client === 'ioredis' ? client : 'redis'])).lock);
  return file;
}
