/**
 * Replaces timers, clocks, random numbers and connections of Node.js in this process, so that unmodified code runs in
 * virtual time.
 */
import { Socket, type TcpNetConnectOpts } from 'node:net';
import { basename } from 'node:path';
import { addAbortSignal } from 'node:stream';
import { replaceTemporalNow, type WallClock } from '../../base/temporal-now.js';
import { randomUUIDv7 } from '../../base/uuid-v7.js';
import { addressIn } from '../../user-code/connections.js';
import { ExitCall, placeIn } from '../../user-code/user-code.js';
import { epochMs } from '../test-cases/test-case.js';
import { builtin, type Replacements } from './replacements.js';
import { SimSocket } from './sim-socket.js';
import { installTimers } from './virtual-timers.js';
import type { VirtualTime } from './virtual-time.js';

/**
 * Simulated process IDs start here, above the maximum PID of Linux. A signal sent to such an ID cannot hit a real
 * process.
 */
const firstPid = 5_000_000;
/** Limit for detecting a busy loop: the maximum number of clock reads during one simulated event. */
const mostReadings = 500_000;
const machineUptimeSeconds = 86_400;

/** The unpatched timers, clocks and random generator, for code that runs outside the simulation. */
export const real = {
  setImmediate,
  setTimeout,
  Date,
  wallMs: Date.now,
  nowMs: performance.now.bind(performance),
  random: Math.random,
};

export interface VirtualWorld {
  readonly time: VirtualTime;
  random(): number;
  /**
   * Random generator for crypto bytes and UUIDs. It is separate from `random`, because some packages prefetch many
   * bytes. That would change all later random numbers of the simulation.
   */
  tokenRandom(): number;
  /** Opens a connection. Null if no simulated server has this address. */
  connect(address: string): SimSocket | null;
  /**
   * Aborts the simulation, because the lock does something that cannot be simulated.
   * @param what Describes the lock, for example "a lock that starts threads".
   */
  readonly refuse: (what: string) => never;
  /** Crashes the simulated process whose code is currently running. */
  crash(error: Error): void;
}

type Callback = (...args: unknown[]) => void;

export function installVirtualGlobals(globals: Replacements, world: VirtualWorld): void {
  const { time } = world;
  installProcess(globals, world);
  installTimers(globals, time);
  const nowMs = clockOf(world);
  installClocks(globals, nowMs, () => epochMs + nowMs() + (time.current?.clockAheadMs ?? 0));
  installRandom(globals, world.time, world.random, (bytes) => bytes.set(bytes.map(() => 256 * world.tokenRandom())));
  const connect = (...args: unknown[]): unknown => {
    const address = addressIn(args);
    if (address === null) return new Socket();
    const { onread, signal, timeout } = ([args[0]].flat()[0] ?? {}) as TcpNetConnectOpts;
    const socket = world.connect(address);
    // A real socket never connects here. It only decides whether the attempt ends the simulation.
    if (socket === null) return new Socket().connect(...(args as [number]));
    if (onread !== undefined) socket.readInto(onread);
    if (signal !== undefined) addAbortSignal(signal, socket);
    if (timeout !== undefined) socket.setTimeout(timeout);
    const listener = args.find((one) => typeof one === 'function');
    if (listener !== undefined) socket.once('connect', listener as Callback);
    return socket;
  };
  globals.replace(builtin('node:net'), { connect, createConnection: connect });
  globals.replace(Socket, {
    [Symbol.hasInstance](value: unknown) {
      return (
        (this === (Socket as unknown) && value instanceof SimSocket) ||
        Function.prototype[Symbol.hasInstance].call(this, value)
      );
    },
  });
}

/**
 * Gives each simulated process its own PID and host name, because many locks build their tokens from them. Also makes
 * `process.exit` end only the simulated process.
 */
function installProcess(globals: Replacements, world: VirtualWorld): void {
  const { time } = world;
  const { pid } = process;
  const exit = process.exit.bind(process);
  globals.replace(process, {
    exit(code?: number) {
      if (time.current === null) return exit(code);
      const call = new ExitCall(code);
      world.crash(call);
      throw call;
    },
    get pid() {
      return time.current === null ? pid : firstPid + time.current.number;
    },
    set pid(_) {},
  });
  globals.replace(builtin('node:os'), { hostname: () => `app-${time.current?.number ?? 0}` });
}

/**
 * Returns a function that reads the virtual time. That function throws if it detects a busy-wait loop, because virtual
 * time does not advance while code runs.
 */
function clockOf({ time, refuse }: VirtualWorld): () => number {
  let [step, readings] = [0, 0];
  return () => {
    readings = step === time.steps ? readings + 1 : 0;
    step = time.steps;
    if (readings < mostReadings || time.current === null) return time.nowMs;
    readings = 0;
    const place = placeIn(new Error());
    return refuse(
      `a lock that waits in a busy loop${place === null ? '' : ` (${basename(place.file)}:${place.line})`}`,
    );
  };
}

/**
 * @param nowMs Returns the monotonic time.
 * @param wallClock Returns the time since 1970.
 */
export function installClocks(globals: Replacements, nowMs: () => number, wallClock: WallClock): void {
  const wallMs = (): number => Math.floor(wallClock(real.wallMs()));
  replaceTemporalNow(wallClock, (target, functions) => globals.replace(target, functions));
  const { Date: RealDate } = real;
  const VirtualDate = new Proxy(RealDate, {
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [wallMs()] : args, newTarget) as Date,
    apply: () => new RealDate(wallMs()).toString(),
  });
  globals.replace(RealDate, { now: wallMs });
  globals.replace(globalThis, { Date: VirtualDate });
  globals.replace(RealDate.prototype, { constructor: VirtualDate });
  const nsPerMs = 1e6;
  const hrtime = (before?: [number, number]): [number, number] => {
    const ns = Math.floor(nowMs() * nsPerMs) - (before === undefined ? 0 : before[0] * 1e9 + before[1]);
    return [Math.floor(ns / 1e9), ns % 1e9];
  };
  const bigint = (): bigint => BigInt(Math.floor(nowMs() * nsPerMs));
  globals.replace(process, { hrtime: Object.assign(hrtime, { bigint }), uptime: () => nowMs() / 1000 });
  globals.replace(builtin('node:os'), { uptime: () => machineUptimeSeconds + nowMs() / 1000 });
  const [mark, measure] = [performance.mark.bind(performance), performance.measure.bind(performance)];
  globals.replace(performance, {
    now: nowMs,
    timeOrigin: wallMs() - nowMs(),
    mark: (name: string, options?: object) => mark(name, { startTime: nowMs(), ...options }),
    measure(name: string, start?: string | object, end?: string) {
      const given = typeof start === 'object' ? start : { start: start ?? 0, ...(end === undefined ? {} : { end }) };
      return measure(name, { ...('duration' in given ? {} : { end: nowMs() }), ...given });
    },
  });
  const { prototype: formats } = Intl.DateTimeFormat;
  const [format, toParts] = ['format', 'formatToParts'].map((name) => Object.getOwnPropertyDescriptor(formats, name)!);
  type Format = (date: Date | number) => unknown;
  globals.replace(formats, {
    get format() {
      return (date: Date | number = wallMs()) => (format!.get!.call(this) as Format)(date);
    },
    formatToParts(date: Date | number = wallMs()) {
      return (toParts!.value as Format).call(this, date);
    },
  });
}

export function installRandom(
  globals: Replacements,
  time: VirtualWorld['time'],
  random: () => number,
  fillBytes: (bytes: Uint8Array) => void,
): void {
  globals.replace(Math, { random });
  const realRandomInt = builtin('node:crypto')['randomInt'] as (min: number, max: number) => number;
  const fill = <T extends ArrayBufferView>(view: T): T => {
    fillBytes(new Uint8Array(view.buffer, view.byteOffset, view.byteLength));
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
    // Calls the real function only so that invalid bounds throw the usual Node.js error.
    realRandomInt(low, high);
    const value = low + Math.floor(random() * (high - low));
    const callback = typeof max === 'function' ? max : done;
    if (callback === undefined) return value;
    later(callback, value);
    return undefined;
  };
  const randomFillSync = <T extends ArrayBufferView>(view: T, offset = 0, size = view.byteLength - offset): T => {
    fill(
      ArrayBuffer.isView(view)
        ? new Uint8Array(view.buffer, view.byteOffset + offset, size)
        : new Uint8Array(view, offset, size),
    );
    return view;
  };
  const randomFill = (view: ArrayBufferView, ...rest: unknown[]): void =>
    later(rest.pop(), randomFillSync(view, ...(rest as number[])));
  globals.replace(builtin('node:crypto'), {
    randomBytes,
    pseudoRandomBytes: randomBytes,
    randomUUID,
    randomUUIDv7,
    randomInt,
    randomFill,
    randomFillSync,
  });
  globals.replace(crypto, { getRandomValues: fill, randomUUID });
}
