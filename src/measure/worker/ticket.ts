/**
 * Lets exactly one of several workers inject a fault. A worker must decide without waiting, and worker processes share
 * no memory. So the ticket is an empty file, which only one of them can delete.
 */
import { randomUUID } from 'node:crypto';
import { unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemTempFolder } from '../../base/temp-folder.js';

export function createTicket(): string {
  const path = join(systemTempFolder(), `lockbench-fault-${randomUUID()}`);
  writeFileSync(path, '', { flag: 'wx' });
  return path;
}

/** Returns true for the first caller, and false for all others. */
export function takeTicket(path: string): boolean {
  try {
    unlinkSync(path);
    return true;
  } catch {
    return false;
  }
}

/** A stalled worker reads no messages, so a second file tells it to continue. */
const wakeUpFile = (ticket: string): string => `${ticket}-wake-up`;

export const wakeUp = (ticket: string): void => writeFileSync(wakeUpFile(ticket), '');

/** Returns whether `wakeUp` was called, and undoes that. */
export const takeWakeUp = (ticket: string): boolean => takeTicket(wakeUpFile(ticket));
