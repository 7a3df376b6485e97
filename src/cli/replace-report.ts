/**
 * Writes the file of `--report`, and backs up what it replaces. Only an unchanged report of lockbench needs no backup.
 * To recognise one in any format, the cache folder keeps the hash of the latest report at each path.
 */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheFolder } from '../base/cache-folder.js';
import { writeWholeFile } from '../base/whole-file.js';
import { finishBackups, startBackups } from '../user-code/backups/backup-run.js';
import { BackupWriter } from '../user-code/backups/backup-writer.js';

const hashFileOf = (path: string): string => join(cacheFolder('reports'), hash('sha256', realpathSync(path)));

function isOwnReport(path: string): boolean {
  const hashFile = hashFileOf(path);
  return existsSync(hashFile) && readFileSync(hashFile, 'utf8') === hash('sha256', readFileSync(path));
}

/** Throws, and leaves the old file as it is, if the backup or the report cannot be written. */
export function replaceReport(path: string, text: string): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  using cleanUp = new DisposableStack();
  if (stats?.isFile() === true && stats.size > 0 && !isOwnReport(path)) {
    const run = startBackups();
    cleanUp.defer(() => finishBackups(run, true, '--report replaced a file that lockbench had not written:'));
    new BackupWriter(run).save([{ path: realpathSync(path), stats }]);
  }
  writeWholeFile(path, text);
  try {
    const hashFile = hashFileOf(path);
    mkdirSync(dirname(hashFile), { recursive: true });
    writeFileSync(hashFile, hash('sha256', text));
  } catch {
    // Without its hash, the report only gets a backup that it does not need.
  }
}
