/** Runs guarded programs beside two plain servers, and counts the connections that each server gets. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';
import { GuardFolder, preloadOption, refusalIn } from './guard-folder.js';
import { guardVariable } from './guard-rules.js';

const cwd = newTempFolder('lockbench-test-');
afterAll(() => rmSync(cwd, { recursive: true }));

const files = {
  'connect.cjs': "require('net').connect(process.argv[2], '127.0.0.1').resume()",
  // Stands for a native client: it has no guard, and connects to the port of `-h HOST -p PORT`.
  psql: `#!/bin/sh\nNODE_OPTIONS= exec '${process.execPath}' connect.cjs "$4"`,
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o755 });

async function run(code: string, isAllowed: boolean) {
  let connections = 0;
  const server = createServer((socket) => ((connections += 1), socket.end()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const PATH = `${cwd}:${process.env['PATH']}`;
  const notes: string[] = [];
  vi.stubEnv('PATH', PATH);
  const guard = new GuardFolder((text) => notes.push(text));
  vi.unstubAllEnvs();
  const settings = JSON.stringify({ folder: guard.path, servers: isAllowed ? [`127.0.0.1:${port}`] : [] });
  writeFileSync(join(cwd, 'app.cjs'), `const cp = require('child_process'); ${code.replaceAll('PORT', String(port))}`);
  const env = { PATH, NODE_OPTIONS: preloadOption, [guardVariable]: settings };
  await once(spawn(process.execPath, ['app.cjs'], { cwd, env, stdio: 'ignore' }), 'exit');
  const refusal = refusalIn(guard.path)?.code ?? null;
  guard.close();
  server.close();
  return { connections, refusal, notes };
}

it.each([
  ['a program with an empty environment', "cp.spawnSync(process.execPath, ['connect.cjs', PORT], { env: {} })"],
  ['a script that sets NODE_OPTIONS', "cp.exec('NODE_OPTIONS=--no-warnings node connect.cjs PORT || true')"],
  [
    'a program of a thread',
    `new (require('worker_threads').Worker)("require('child_process').fork('connect.cjs', ['PORT'])", { eval: true })`,
  ],
  ['a client whose address the shell computes', "cp.execSync('psql -h localhost -p $(echo PORT)')"],
])('%s reaches only the servers of the test', async (_, code) => {
  expect(await run(code, true)).toEqual({ connections: 1, refusal: null, notes: [] });
  expect(await run(code, false)).toEqual({ connections: 0, refusal: 'OTHER_SERVER', notes: [] });
});

it('a program goes on without its telemetry, and an unknown program is named', async () => {
  const code = "fetch('http://127.0.0.1:PORT').catch(() => cp.execSync('yes | head -1'))";
  const notes = [expect.stringContaining('blocked from connecting'), expect.stringContaining('of yes')];
  expect(await run(code, false)).toEqual({ connections: 0, refusal: null, notes });
});
