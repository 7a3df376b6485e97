import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const appsFolder = join(import.meta.dirname, '../../../test-data/calls');

/** Installs the ORMs and queues of the test apps, unless they are there. */
export async function installPackages(): Promise<void> {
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
