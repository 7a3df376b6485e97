/** Runs a user's file under the guards, in a child process as lockbench starts one. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);

/** Starts a server that counts its connections, and greets each with `reply`. */
export async function countingServer(reply = ''): Promise<{ port: number; address: string; connections: number }> {
  const listener = createServer((socket) => {
    counted.connections += 1;
    socket.on('error', () => {}).end(reply);
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void listener.close());
  const { port } = listener.address() as AddressInfo;
  const counted = { port, address: `127.0.0.1:${port}`, connections: 0 };
  return counted;
}

/** A statement for `before`, which lets the app start programs while it loads. */
export const allowPrograms = 'setPermission({ allowsPrograms: true });';

export class Project {
  readonly top = newTempFolder('lockbench-test-');
  readonly cwd = join(this.top, 'app');

  /** Creates files that contain their own names. */
  constructor(...names: string[]) {
    onTestFinished(() => rmSync(this.top, { recursive: true }));
    for (const folder of ['app', 'tmp']) mkdirSync(join(this.top, folder));
    for (const name of names) {
      mkdirSync(dirname(join(this.cwd, name)), { recursive: true });
      writeFileSync(join(this.cwd, name), name);
    }
  }

  /** Returns the content of each file. */
  files(): Record<string, string> {
    const names = readdirSync(this.cwd, { recursive: true, encoding: 'utf8' });
    const files = names.filter((name) => statSync(join(this.cwd, name)).isFile());
    return Object.fromEntries(files.map((name) => [name, readFileSync(join(this.cwd, name), 'utf8')]));
  }

  /**
   * Imports `app` between the statements `before` and `after`. These can use `say` to add a value to `said`, and `after`
   * can use the exports as `app`.
   */
  async run(
    app: string,
    { before = '', after = '' } = {},
  ): Promise<{ said: unknown[]; blocked: string[]; err: string }> {
    const files = {
      'app.mjs': `import fs from 'fs'; import fsp from 'fs/promises'; import cp from 'child_process'; import net from 'net';
        import { Worker } from 'worker_threads'; import { once } from 'events'; import { setTimeout as sleep } from 'timers/promises';\n${app}`,
      'child.mjs': `import { importFile } from ${urlOf('../import-file.js')};
        import { exitWithParent } from ${urlOf('../child-process.js')};
        import { runAs } from ${urlOf('./actor.js')};
        import { guardUserCode } from ${urlOf('./background-work.js')};
        import { guardLockNetwork } from ${urlOf('./lock-network.js')};
        import { callAsLock } from ${urlOf('../call-as-lock.testing.js')};
        import { setPermission } from ${urlOf('../permission.js')};
        import { writeSync } from 'fs';
        exitWithParent();
        globalThis.say = (value) => void writeSync(2, 'said ' + JSON.stringify(value ?? null) + '\\n');
        ${before}
        const app = await importFile(import.meta.dirname + '/app.mjs', false);
        ${after}
        process.exit();`,
      'main.mjs': `import { Child } from ${urlOf('../child-process.js')};
        import { blockedTexts } from ${urlOf('../warnings.js')};
        const ended = await new Child(new URL('./child.mjs', import.meta.url), () => {}).ended;
        if (!ended.endsWith('code 0')) throw new Error(ended);
        console.log(JSON.stringify(blockedTexts()));`,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.top, name), text);
    const env = { XDG_STATE_HOME: join(this.top, 'state'), TMPDIR: join(this.top, 'tmp'), PATH: process.env['PATH'] };
    const { stdout, stderr } = await promisify(execFile)(process.execPath, ['../main.mjs'], { cwd: this.cwd, env });
    const said = [...stderr.matchAll(/^said (.*)/gm)].map(([, text]) => JSON.parse(text) as unknown);
    return { said, blocked: JSON.parse(stdout) as string[], err: stderr };
  }
}
