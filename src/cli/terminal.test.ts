import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { terminalStyle } from './terminal.js';

const terminal = { isTTY: true, columns: 120 };
const pipe = {};

describe('terminalStyle', () => {
  it('returns colours, redrawing and the real width for a terminal', () => {
    expect(terminalStyle(terminal, { TERM: 'xterm' })).toEqual({ columns: 120, colour: true, live: true });
  });

  it('returns no colours for a pipe, and 100 columns or the value of COLUMNS', () => {
    expect(terminalStyle(pipe, {})).toEqual({ columns: 100, colour: false, live: false });
    expect(terminalStyle(pipe, { COLUMNS: '72' }).columns).toBe(72);
    expect(terminalStyle(pipe, { COLUMNS: 'wide' }).columns).toBe(100);
    expect(terminalStyle({ isTTY: true, columns: 0 }, {}).columns).toBe(100);
  });

  it('turns colours off with NO_COLOR, but not redrawing', () => {
    expect(terminalStyle(terminal, { NO_COLOR: '1' })).toMatchObject({ colour: false, live: true });
    expect(terminalStyle(terminal, { NO_COLOR: '' }).colour).toBe(true);
  });

  it('prefers FORCE_COLOR to NO_COLOR, and never redraws lines in a pipe', () => {
    expect(terminalStyle(pipe, { FORCE_COLOR: '1', NO_COLOR: '1' })).toMatchObject({ colour: true, live: false });
    expect(terminalStyle(pipe, { FORCE_COLOR: '' }).colour).toBe(true);
    expect(terminalStyle(terminal, { FORCE_COLOR: '0' }).colour).toBe(false);
    expect(terminalStyle(terminal, { FORCE_COLOR: 'false' }).colour).toBe(false);
  });

  it('returns no colours and no redrawing for a terminal with TERM=dumb', () => {
    expect(terminalStyle(terminal, { TERM: 'dumb' })).toMatchObject({ colour: false, live: false });
  });
});

describe('reportError, if the work and its clean-up both fail', () => {
  const from = (path: string): string => JSON.stringify(new URL(path, import.meta.url));

  /** Throws `error` in a block with two resources that cannot be disposed of, and reports the result. */
  function report(error: string, send = 'error'): { readonly status: number | null; readonly stderr: string } {
    const code = `import { reportError } from ${from('./terminal.js')};
      import { LockbenchError, errorData, fromErrorData } from ${from('../contract/errors.js')};
      const failing = (message) => ({ [Symbol.dispose]() { throw new Error(message); } });
      function work() { throw ${error}; }
      try {
        using server = failing('no space left on device'), client = failing('the client hangs');
        work();
      } catch (error) {
        process.exitCode = reportError(${send});
      }`;
    const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', code], { encoding: 'utf8' });
    return { status, stderr };
  }

  const cleanUp =
    'The clean-up failed too: Error: the client hangs\nThe clean-up failed too: Error: no space left on device';

  it.each([
    ['in this thread', 'error'],
    ['from another thread', 'fromErrorData(errorData(error))'],
  ])('keeps all messages, the hint and the exit code of an error %s', (_, send) => {
    const { status, stderr } = report("new LockbenchError('BAD_PLAN', 'no such lock', 'Name one.')", send);
    expect([status, stderr]).toEqual([2, expect.stringContaining(`: no such lock\n${cleanUp}\nName one.\n`)]);
  });

  it("explains the work's system error, and not that of the clean-up", () => {
    const { status, stderr } = report("Object.assign(new Error('denied'), { code: 'EACCES', path: '/out' })");
    expect([status, stderr]).toEqual([3, expect.stringContaining(`access to /out: denied\n${cleanUp}\nChange the`)]);
  });

  it('shows where a bug was thrown', () => {
    const { status, stderr } = report("new TypeError('not a function')");
    expect([status, stderr]).toEqual([
      1,
      expect.stringContaining(`TypeError: not a function\n${cleanUp}\n    at work`),
    ]);
  });
});
