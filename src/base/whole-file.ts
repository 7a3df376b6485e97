import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join, resolve } from 'node:path';

/** Returns whether a new file can take the place of an existing one. `/dev/stdout` may lead to a file that is open. */
function isReplaceable(path: string, stats: fs.Stats): boolean {
  if (!stats.isFile() || /^\/(dev\/(std|fd\/)|proc\/)/.test(resolve(path))) return false;
  try {
    for (const needed of [path, dirname(fs.realpathSync(path))]) fs.accessSync(needed, fs.constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Writes a file under another name, and then renames it. So a failure, such as a full disk, leaves the old file and no
 * incomplete one. A symbolic link stays a link. A pipe, a device and a file in a read-only folder are written directly.
 */
export function writeWholeFile(path: string, content: string | Uint8Array): void {
  const old = fs.statSync(path, { throwIfNoEntry: false });
  const isDanglingLink = old === undefined && fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  if (isDanglingLink || (old !== undefined && !isReplaceable(path, old))) return fs.writeFileSync(path, content);
  const target = old === undefined ? path : fs.realpathSync(path);
  const draft = join(dirname(target), `.lockbench-${randomBytes(6).toString('hex')}`);
  try {
    fs.writeFileSync(draft, content, { mode: old?.mode, flag: 'wx' });
    if (old !== undefined) fs.chmodSync(draft, old.mode);
    if (old !== undefined && process.getuid?.() === 0) fs.chownSync(draft, old.uid, old.gid);
    fs.renameSync(draft, target);
  } catch (error) {
    // A file that is mounted into a container cannot be replaced.
    if ((error as NodeJS.ErrnoException).code !== 'EBUSY') throw error;
    fs.writeFileSync(target, content);
  } finally {
    fs.rmSync(draft, { force: true });
  }
}
