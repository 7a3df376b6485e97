/**
 * Starts the guardian, a small process that stops the servers and removes temporary files if lockbench is killed.
 * lockbench sends the process IDs of the servers through a pipe. When the pipe closes, the guardian cleans up.
 */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { after } from '../base/clock.js';
import { checkPipes } from '../base/system-errors.js';
import { systemTempFolder } from '../base/temp-folder.js';
import { startTimeOf } from '../base/process-identity.js';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { canReach, giveToServerUser, serverUser } from './server-user.js';

export interface Guardian {
  /**
   * Tells the cleanup process that a server is about to start in `folder`. If lockbench is killed before it can call
   * `watch`, the cleanup process finds the server by this folder.
   */
  announce(folder: string): void;
  /**
   * Tells the cleanup process to kill a server when lockbench ends.
   * @param folder Working directory of the server, used to verify its identity before it is killed.
   */
  watch(pid: number, folder: string): void;
  /**
   * Tells the cleanup process that a server has ended. The operating system may reuse its process ID for another
   * process, which must not be killed.
   */
  forget(pid: number): void;
  /** Ends the cleanup process, and waits until it has removed the temporary folder. */
  close(): Promise<void>;
}

/** A message to the cleanup process, sent as one line of JSON. `watch` and `forget` are process IDs of servers. */
export type GuardianLine =
  | { readonly startingIn: string }
  | { readonly watch: number; readonly startTime: string | null; readonly folder: string }
  | { readonly forget: number };

const closeLimitMs = 2_000;

/**
 * Starts the guardian, a separate process that kills leftover servers and removes `folder` when lockbench ends.
 * @param onLost Called if the guardian ends unexpectedly.
 */
export function openGuardian(folder: string, onLost: () => void = () => {}): Guardian {
  const main = fileURLToPath(new URL('./guardian-main.js', import.meta.url));
  const child = spawn(process.execPath, [main, folder], {
    cwd: '/',
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: { PATH: process.env['PATH'] },
  });
  checkPipes(child);
  const ended = new Promise<void>((resolve) => {
    child.once('exit', () => resolve());
    child.once('error', () => resolve());
  });
  let closing = false;
  void ended.then(() => {
    if (!closing) onLost();
  });
  const pipe = child.stdin as Socket;
  // Ignores write errors. They mean that the cleanup process has ended, and a normal shutdown works without it.
  pipe.on('error', () => {});
  child.unref();
  pipe.unref();

  // Node writes a short message to the pipe immediately, so the cleanup process gets it even if lockbench is killed
  // right afterwards.
  const send = (line: GuardianLine): void => void pipe.write(`${JSON.stringify(line)}\n`);
  return {
    announce(processFolder) {
      send({ startingIn: processFolder });
    },
    watch(pid, processFolder) {
      send({ watch: pid, startTime: startTimeOf(pid), folder: processFolder });
    },
    forget(pid) {
      send({ forget: pid });
    },
    async close() {
      closing = true;
      child.ref();
      pipe.end();
      const stopTimer = after(closeLimitMs, () => child.kill('SIGKILL'));
      await ended;
      stopTimer();
    },
  };
}

export const runFolderPrefix = 'lockbench-';

/** Fallback for TMPDIR. Used if the servers' system user cannot access that folder. */
const publicTempFolder = '/tmp';

export function makeRunFolder(): string {
  const user = serverUser();
  const wanted = systemTempFolder();
  // The folder may become part of LD_LIBRARY_PATH, so its path must not contain the delimiter ":".
  const isUsable = user === null || (canReach(wanted, user) && !wanted.includes(delimiter));
  const base = isUsable ? wanted : realpathSync.native(publicTempFolder);
  const folder = mkdtempSync(join(base, runFolderPrefix));
  giveToServerUser(folder);
  return folder;
}

export function removeRunFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
}
