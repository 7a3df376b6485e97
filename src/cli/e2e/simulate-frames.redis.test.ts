import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { documentPath } from '../../base/documents.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

it('shows source code on the terminal, and in no report file or GitHub output', async () => {
  const room = makeTempFolder();
  copyFileSync(documentPath('lock.mjs'), join(room, 'lock.mjs'));
  writeFileSync(join(room, 'ours.mjs'), "import { withLock } from './lock.mjs'; export default { withLock };");
  const formats = ['table', 'markdown', 'html', 'json', 'junit'];
  const words = 'simulate ./ours.mjs --env REDIS_URL --story ttl=1000,p1@0+1250,p2@rival'.split(' ');
  const reports = formats.flatMap((format) => ['--report', `${format}=${format}.out`]);
  const env = { ...process.env, GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: join(room, 'summary.out') };
  const { code, out, err } = await bench([...words, ...reports], { room, env }).ended;
  expect([code, out], err).toEqual([5, expect.stringMatching(/> 11 \| +await redis\.del/)]);
  for (const text of [err, ...[...formats, 'summary'].map((name) => readFileSync(join(room, `${name}.out`), 'utf8'))]) {
    expect(text).toContain('lock.mjs:11');
    expect(text).not.toContain('redis.del');
  }
});
