import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { delay } from '../../base/clock.js';
import { systemTempFolder } from '../../base/temp-folder.js';

export const appsFolder = join(import.meta.dirname, '../../../../test-data/calls');

/** Installs the ORMs and queues of the test apps, unless they are there. */
export async function installPackages(): Promise<void> {
  // Several test files of one run can get here at the same time.
  const lock = join(systemTempFolder(), `lockbench-installing-${process.ppid}`);
  while (mkdirSync(lock, { recursive: true }) === undefined) await delay(200);
  await installMissing().finally(() => rmSync(lock, { recursive: true, force: true }));
}

async function installMissing(): Promise<void> {
  const { dependencies } = JSON.parse(readFileSync(join(appsFolder, 'package.json'), 'utf8')) as {
    dependencies: object;
  };
  if (
    [...Object.keys(dependencies), '.package-lock.json'].every((name) =>
      existsSync(join(appsFolder, 'node_modules', name)),
    )
  )
    return;
  const env = {
    ...process.env,
    NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] ?? process.env['NODE_EXTRA_CA_CERTS'],
  };
  await promisify(execFile)('npm', ['install', '--no-package-lock', '--ignore-scripts', '--no-audit', '--no-fund'], {
    cwd: appsFolder,
    env,
  });
}
