/**
 * Changes the time that a server sees, but not the clock of the machine. This needs a C compiler or the library
 * libfaketime.
 */
import { nowMs, wallClock } from '../../base/clock.js';
import { clockFileVariable } from './clock-source.js';
import { findCompiler } from './compile.js';
import { SharedFile } from './shared-file.js';
import { existsSync, openSync, readdirSync, renameSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { giveToServerUser } from '../server-user.js';

export type ShimAvailability =
  | { readonly available: true; readonly how: 'compiler' | 'libfaketime' }
  | { readonly available: false; readonly reason: string };

export function clockShimAvailable(libraryRoots?: readonly string[]): ShimAvailability {
  if (process.platform !== 'linux')
    return { available: false, reason: 'lockbench can change the clock of a server only on Linux' };
  const compiler = findCompiler();
  if (compiler.found) return { available: true, how: 'compiler' };
  if (findFaketime(libraryRoots) !== null) return { available: true, how: 'libfaketime' };
  return { available: false, reason: `${compiler.reason}, and libfaketime is not installed` };
}

const readingBytes = 24;
const offsets = { sequence: 0, pid: 8, readings: 16, frozen: 16 + 2 * readingBytes } as const;
const pageBytes = offsets.frozen + 8;
const nsPerMs = 1e6;

export function shimClock(library: string, file: string): ServerClock {
  const page = new SharedFile(file, pageBytes);
  let sequence = 0n;
  const set = ({ stepMs, rate }: ClockSetting): void => {
    const next = sequence + 1n;
    const reading = new BigInt64Array(readingBytes / 8);
    reading[0] = BigInt(Math.round(stepMs * nsPerMs));
    new Float64Array(reading.buffer)[1] = rate;
    reading[2] = BigInt(wallClock().getTime()) * BigInt(nsPerMs);
    page.write(offsets.readings + Number(next & 1n) * readingBytes, reading);
    page.write(offsets.sequence, BigInt64Array.of(next));
    sequence = next;
  };
  set({ stepMs: 0, rate: 1 });
  return {
    file: { path: file, how: 'compiler' },
    preload: [library],
    env: { [clockFileVariable]: file },
    starting() {},
    set,
    isLoadedIn: (pid) => page.read(offsets.pid, 1)[0] === BigInt(pid),
  };
}

/**
 * lockbench sets a server's clock by writing to this file. A library inside the server reads the file.
 * `how` names that library: "compiler" for lockbench's own, or "libfaketime".
 */
export interface ClockFile {
  readonly path: string;
  readonly how: 'compiler' | 'libfaketime';
}

/**
 * Returns a function that freezes a running server's clock at a given Unix time in ms. Keeps the control file open,
 * because simulations set the time very often.
 * @param serverMs Returns the server's current time.
 */
export function frozenClock({ path, how }: ClockFile, serverMs: () => number): (epochMs: number) => void {
  const fd = openSync(path, 'r+');
  if (how === 'libfaketime') {
    // With a clock speed of 0, libfaketime reports the server's start time plus the configured offset.
    const setOffset = (ms: number): void => {
      writeSync(fd, faketimeText(ms, 0).padEnd(faketimeBytes), 0);
    };
    setOffset(0);
    const startedMs = serverMs();
    return (epochMs) => setOffset(epochMs - startedMs);
  }
  const frozen = new BigInt64Array(1);
  return (epochMs) => {
    frozen[0] = BigInt(Math.round(epochMs * 1000)) * 1000n;
    writeSync(fd, frozen, 0, frozen.byteLength, offsets.frozen);
  };
}

/** Sets the clock `stepMs` ahead of the true time. From then on, the clock runs `rate` times as fast as normal. */
interface ClockSetting {
  readonly stepMs: number;
  readonly rate: number;
}

export interface ServerClock {
  readonly file: ClockFile;
  /** Libraries that the server must load when it starts, in this order (environment variable LD_PRELOAD). */
  readonly preload: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Call this function directly before every start of the server, because libfaketime needs to know the start time. */
  starting(): void;
  set(setting: ClockSetting): void;
  /**
   * Returns true if the server has loaded the clock library. A server also starts without the library, and only logs a
   * warning.
   */
  isLoadedIn(pid: number): boolean;
}

const libraryRoots = ['/usr/lib', '/usr/lib64', '/usr/local/lib'] as const;
const libraryName = 'libfaketime.so.1';
const machines: Readonly<Record<string, string>> = { x64: 'x86_64', arm64: 'aarch64' };

export function findFaketime(roots: readonly string[] = libraryRoots): string | null {
  const architecture = machines[process.arch] ?? process.arch;
  for (const root of roots.filter((path) => existsSync(path))) {
    const folders = readdirSync(root).filter((name) => name.startsWith(architecture));
    const paths = [root, ...folders.map((name) => join(root, name))].map((at) => join(at, 'faketime', libraryName));
    const found = paths.find((path) => existsSync(path));
    if (found !== undefined) return found;
  }
  return null;
}

/** Fixed length of libfaketime's control file. Each setting is padded to it, to overwrite the previous one fully. */
const faketimeBytes = 40;

function faketimeText(offsetMs: number, rate: number): string {
  return `${offsetMs < 0 ? '-' : '+'}${(Math.abs(offsetMs) / 1000).toFixed(6)} x${rate}`;
}

/**
 * Changes a server's clock with libfaketime. When the clock speed changes, libfaketime applies the new speed to the
 * server's whole uptime, so the time would jump. This function adds an offset that cancels the jump.
 */
export function faketimeClock(library: string, file: string): ServerClock {
  let startedMs = nowMs();
  let setting: ClockSetting & { readonly sinceMs: number } = { stepMs: 0, rate: 1, sinceMs: startedMs };
  const write = (): void => {
    const { stepMs, rate, sinceMs } = setting;
    const offsetMs = stepMs - (rate - 1) * (sinceMs - startedMs);
    // Renaming replaces the file in one step, so that libfaketime never reads an incomplete file.
    writeFileSync(`${file}.new`, faketimeText(offsetMs, rate).padEnd(faketimeBytes));
    giveToServerUser(`${file}.new`);
    renameSync(`${file}.new`, file);
  };
  write();
  return {
    file: { path: file, how: 'libfaketime' },
    preload: [library, 'libc.so.6'],
    env: { FAKETIME_TIMESTAMP_FILE: file, FAKETIME_NO_CACHE: '1', FAKETIME_DONT_FAKE_MONOTONIC: '1' },
    starting() {
      startedMs = nowMs();
      write();
    },
    set({ stepMs, rate }) {
      setting = { stepMs, rate, sinceMs: nowMs() };
      write();
    },
    // Always returns true, because lockbench cannot detect whether libfaketime is loaded.
    isLoadedIn: () => true,
  };
}
