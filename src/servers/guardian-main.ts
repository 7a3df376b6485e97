/**
 * A cleanup process that kills leftover servers and removes temporary files. The cleanup starts when standard input
 * closes, so it also works if lockbench was killed.
 */
import { lstatSync, rmSync } from 'node:fs';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { type GuardianLine, runFolderPrefix } from './guardian.js';
import { isSameProcess, killProcessTree, killSession, processesWorkingIn } from '../base/process-identity.js';

const removeAttempts = 20;
const removeRetryMs = 25;

const runFolder = process.argv[2] ?? '';
const watched = new Map<number, { readonly startTime: string | null; readonly folder: string }>();
/** Folders of servers that may be running already, but whose process IDs have not arrived yet. */
const starting = new Set<string>();

// Ignores signals such as Ctrl-C, because this process must clean up after lockbench has ended.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});

for await (const text of createInterface({ input: process.stdin })) {
  const line = parse(text);
  if (line === null) continue;
  if ('startingIn' in line) starting.add(line.startingIn);
  else if ('forget' in line) watched.delete(line.forget);
  else {
    watched.set(line.watch, line);
    starting.delete(line.folder);
  }
}

for (const [pid, { startTime, folder }] of watched)
  if (startTime !== null && isSameProcess(pid, startTime, folder)) killServer(pid);
for (const folder of starting) for (const pid of processesWorkingIn(folder)) killServer(pid);
removeRunFolder();

function killServer(pid: number): void {
  killProcessTree(pid);
  killSession(pid);
}

/** Parses one line of JSON. Returns null for an incomplete line, which a killed lockbench can leave behind. */
function parse(text: string): GuardianLine | null {
  try {
    return JSON.parse(text) as GuardianLine;
  } catch {
    return null;
  }
}

function removeRunFolder(): void {
  if (!basename(runFolder).startsWith(runFolderPrefix)) return;
  try {
    if (!lstatSync(runFolder).isDirectory()) return;
    rmSync(runFolder, { recursive: true, force: true, maxRetries: removeAttempts, retryDelay: removeRetryMs });
  } catch {
    // Ignored, because lockbench has usually removed the folder already.
  }
}
