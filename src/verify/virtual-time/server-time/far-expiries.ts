/**
 * Makes an unmodified Redis server follow virtual time. Lua wrappers move every expiry time far into the future, so the
 * server never expires a key itself. Instead, a cleanup script (the sweep) deletes each key when it expires in virtual
 * time.
 */
import { hasKeyCount } from '../command-kinds.js';
import { numberAt } from '../../../backends/redis/redis-wire.js';
import { request } from '../resp.js';
import { commandScript, farMs, sweepScript, timedLibrary, timedScript } from './lua.js';
import { needsPreloadedClock, type Ask, type ServerTime } from './server-time.js';

const timedNames = /^(H?P?EXPIRE(AT|TIME)?|H?P?TTL|[HMP]?[SG]ETEX|SET|TIME|XADD|RESTORE)$/;
/** Commands that depend on the server's real clock in a way that cannot be converted to virtual time. */
const unsupportedNames = /^(XCLAIM|XAUTOCLAIM|XPENDING|XINFO|OBJECT|LASTSAVE|INCREX|GCRA)$/;
const allDatabases = Array.from({ length: 16 }, (_, at) => String(at));

export class FarExpiries implements ServerTime {
  readonly expiryCommand = 'PEXPIRETIME';
  isPaused = false;
  #dueMs = Infinity;
  /** Hashes of the rewritten Lua scripts, keyed by their original source. Null if a script does not compile. */
  readonly #hashes = new Map<string, string | null>();
  /** Caches the arity of time-related commands, from `COMMAND INFO`. Null if the server does not have the command. */
  readonly #arities = new Map<string, number | null>();
  readonly #databases = new Set(['0']);
  #hasFieldExpiries = false;
  /** True if a command may have set an expiry since expired keys were last deleted. */
  #isChanged = false;
  /** True if the next request to the server may set an expiry. */
  #willChange = false;
  #sweptMs = -1;
  #own = { command: '', sweep: '' };

  constructor(private readonly ask: Ask) {
    this.forgetScripts();
  }

  forgetScripts(): void {
    this.#hashes.clear();
    this.#own = { command: this.#load(commandScript)!, sweep: this.#load(sweepScript)! };
  }

  prepare(nowMs: number): string {
    const ms = Math.floor(nowMs);
    const isDue = !this.isPaused && ms !== this.#sweptMs && (this.#isChanged || ms > this.#dueMs);
    this.#isChanged = (this.#isChanged && !isDue) || this.#willChange;
    this.#willChange = false;
    if (!isDue) return '';
    this.#sweptMs = ms;
    return request('EVALSHA', this.#own.sweep, 0, ms + farMs, Number(this.#hasFieldExpiries), ...this.#databases);
  }

  prepared(answer: string): void {
    if (!answer.startsWith(':')) throw new Error(`the server could not delete expired keys: ${answer}`);
    const stored = numberAt(answer, 0);
    this.#dueMs = stored < 0 ? Infinity : stored - farMs;
  }

  dueMs(): number {
    return this.#isChanged ? this.#sweptMs : this.#dueMs;
  }

  leftMs(answer: number, nowMs: number): number {
    return answer - farMs - Math.floor(nowMs);
  }

  rewrite(words: readonly string[], nowMs: number, script: string | undefined): readonly string[] {
    const name = words[0]?.toUpperCase() ?? '';
    const nowUs = String(Math.round(nowMs * 1000));
    if (script !== undefined || name.startsWith('FCALL')) {
      const hash = script === undefined ? words[1]! : this.#hashOf(script);
      if (hash === null || !hasKeyCount(words)) return words;
      this.#willChange = true;
      return [name.replace(/^EVAL(SHA)?/, 'EVALSHA'), hash, ...words.slice(2), nowUs];
    }
    if (name === 'FUNCTION' && /^LOAD$/i.test(words[1] ?? '') && words.length > 2) {
      this.#noticeCode(words.at(-1)!);
      return words.with(-1, timedLibrary(words.at(-1)!));
    }
    this.#notice(name, words);
    if (!timedNames.test(name) || (name === 'SET' && words.length < 5) || !this.#fits(name, words.length)) return words;
    this.#willChange = true;
    return ['EVALSHA', this.#own.command, '0', ...words, nowUs];
  }

  #hashOf(script: string): string | null {
    return this.#hashes.getOrInsertComputed(script, () => {
      this.#noticeCode(script);
      // Loads the original too, so that `SCRIPT EXISTS` finds it.
      return this.#load(script) && this.#load(timedScript(script));
    });
  }

  #load(text: string): string | null {
    const answer = this.ask('SCRIPT', 'LOAD', text);
    return answer.startsWith('$') ? answer.split('\r\n')[1]! : null;
  }

  /**
   * Scans a Lua script for the Redis commands that it may call. Every quoted word counts as a possible command name.
   */
  #noticeCode(code: string): void {
    for (const [, name] of code.matchAll(/['"](\w+)['"]/g))
      // The word "object" is common in scripts, so it counts as the command OBJECT only if "idletime" also occurs.
      if (!/^object$/i.test(name!) || /idletime/i.test(code)) this.#notice(name!.toUpperCase(), null);
  }

  /**
   * Updates the list of databases to scan for expired keys, based on a command. Also records whether hash fields can
   * expire. Throws if the command needs the server's real clock.
   * @param words The command and its arguments, or null if the arguments are unknown.
   */
  #notice(name: string, words: readonly string[] | null): void {
    const isClaim = name === 'XREADGROUP' && words?.some((word) => /^CLAIM$/i.test(word)) === true;
    if (isClaim || unsupportedNames.test(name)) throw needsPreloadedClock(`a lock that uses ${name}`);
    if (/^H(P?EXPIRE(AT)?|[SG]ETEX)$/.test(name)) this.#hasFieldExpiries ||= this.#fits('HPEXPIRETIME', 5);
    if (!/^(SELECT|MOVE|COPY|SWAPDB)$/.test(name)) return;
    for (const database of allDatabases) if (words?.includes(database) ?? true) this.#databases.add(database);
  }

  /**
   * Returns whether the server has the command and accepts this number of arguments. Invalid commands are sent
   * unchanged, so that the client gets the server's own error.
   */
  #fits(name: string, length: number): boolean {
    const arity = this.#arities.getOrInsertComputed(name, () => {
      const [, digits] = /\r\n:(-?\d+)\r\n/.exec(this.ask('COMMAND', 'INFO', name)) ?? [];
      return digits === undefined ? null : Number(digits);
    });
    return arity !== null && (arity < 0 ? length >= -arity : length === arity);
  }
}
