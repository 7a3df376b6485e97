/**
 * Replaces timers, clocks, random numbers and connections of Node.js in this process, so that unmodified code runs in
 * virtual time.
 */
import { Socket, type OnReadOpts } from 'node:net';
import { addressIn } from '../base/connections.js';
import { epochMs } from './network.js';
import { builtin, type Replacements } from './replacements.js';
import type { SimSocket } from './sim-socket.js';
import { installTimers } from './virtual-timers.js';
import type { VirtualTime } from './virtual-time.js';

/** Greater than all process IDs of Linux, so that a lock cannot send a signal to a real process. */
const firstPid = 5_000_000;

/** The original functions, for code that does not belong to the simulation. */
export const real = {
  setImmediate,
  setTimeout,
  Date,
  nowMs: performance.now.bind(performance),
  random: Math.random,
};

export interface VirtualWorld {
  readonly time: VirtualTime;
  random(): number;
  /** Like `random`, but for tokens. Some packages get the bytes for many tokens at once, and this must not change a story. */
  tokenRandom(): number;
  /** Opens a connection. Throws if the address cannot be simulated. */
  connect(address: string): SimSocket;
}

type Callback = (...args: unknown[]) => void;

export function installVirtualGlobals(globals: Replacements, world: VirtualWorld): void {
  const { time } = world;
  installIdentity(globals, time);
  installTimers(globals, time);
  installClocks(globals, time);
  installRandom(globals, world);
  const connect = (...args: unknown[]): unknown => {
    const address = addressIn(args);
    if (address === null) return new Socket();
    const { onread } = ([args[0]].flat()[0] ?? {}) as { onread?: OnReadOpts };
    const socket = world.connect(address);
    if (onread !== undefined) socket.readInto(onread);
    const listener = args.find((one) => typeof one === 'function');
    if (listener !== undefined) socket.once('connect', listener as Callback);
    return socket;
  };
  globals.replace(builtin('node:net'), { connect, createConnection: connect });
}

/** Gives each process its own ID and host name, because many locks make their tokens from them. */
function installIdentity(globals: Replacements, time: VirtualTime): void {
  const { pid } = process;
  globals.replace(process, {
    get pid() {
      return time.current === null ? pid : firstPid + time.current.number;
    },
  });
  globals.replace(builtin('node:os'), { hostname: () => `app-${time.current?.number ?? 0}` });
}

function installClocks(globals: Replacements, time: VirtualTime): void {
  const wallMs = (): number => Math.floor(epochMs + time.nowMs + (time.current?.clockAheadMs ?? 0));
  const { Date: RealDate } = real;
  const VirtualDate = new Proxy(RealDate, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [wallMs()] : args, newTarget) as Date,
    apply: () => new RealDate(wallMs()).toString(),
    get: (target, name, receiver) => (name === 'now' ? wallMs : (Reflect.get(target, name, receiver) as unknown)),
  });
  globals.replace(globalThis, { Date: VirtualDate });
  globals.replace(RealDate.prototype, { constructor: VirtualDate });
  const nsPerMs = 1e6;
  const hrtime = (before?: [number, number]): [number, number] => {
    const ns = Math.floor(time.nowMs * nsPerMs) - (before === undefined ? 0 : before[0] * 1e9 + before[1]);
    return [Math.floor(ns / 1e9), ns % 1e9];
  };
  const bigint = (): bigint => BigInt(Math.floor(time.nowMs * nsPerMs));
  globals.replace(process, { hrtime: Object.assign(hrtime, { bigint }), uptime: () => time.nowMs / 1000 });
  globals.replace(performance, { now: () => time.nowMs, timeOrigin: epochMs });
}

function installRandom(globals: Replacements, { random, tokenRandom, time }: VirtualWorld): void {
  globals.replace(Math, { random });
  const fill = <T extends ArrayBufferView>(view: T): T => {
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
    for (let i = 0; i < bytes.length; i += 1) bytes[i] = Math.floor(tokenRandom() * 256);
    return view;
  };
  const later = (done: unknown, value: unknown): void =>
    void time.schedule(0, time.current, () => (done as (error: null, value: unknown) => void)(null, value));
  const randomBytes = (size: number, done?: unknown): Buffer | undefined => {
    const bytes = fill(Buffer.alloc(size));
    if (done === undefined) return bytes;
    later(done, bytes);
    return undefined;
  };
  const randomUUID = (): string => {
    const hex = fill(Buffer.alloc(16)).toString('hex');
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-a${hex.slice(17, 20)}-${hex.slice(20)}`;
  };
  const randomInt = (min: number, max?: number | Callback, done?: unknown): number | undefined => {
    const [low, high] = typeof max === 'number' ? [min, max] : [0, min];
    const value = low + Math.floor(random() * (high - low));
    const callback = typeof max === 'function' ? max : done;
    if (callback === undefined) return value;
    later(callback, value);
    return undefined;
  };
  const randomFillSync = <T extends ArrayBufferView>(view: T, offset = 0, size = view.byteLength - offset): T => {
    fill(new Uint8Array(view.buffer, view.byteOffset + offset, size));
    return view;
  };
  const randomFill = (view: ArrayBufferView, ...rest: unknown[]): void =>
    later(rest.pop(), randomFillSync(view, ...(rest as number[])));
  globals.replace(builtin('node:crypto'), {
    randomBytes,
    pseudoRandomBytes: randomBytes,
    randomUUID,
    randomInt,
    randomFill,
    randomFillSync,
  });
  globals.replace(crypto, { getRandomValues: fill, randomUUID });
}
