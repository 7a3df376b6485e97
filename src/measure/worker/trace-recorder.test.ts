import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { RedisNode } from '../../contract/index.js';
import { readTrace, traceFile } from '../record/trace.js';
import { TraceRecorder } from './trace-recorder.js';

it('stores which steps share a token, but no token, reply or address', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'trace-'));
  const [recorder, node] = [new TraceRecorder(3, 'p:'), { index: 0 } as RedisNode];
  recorder.sent(node, { name: 'SET', args: ['p:0', 'summer'] })(null, 'OK');
  recorder.sent(node, { name: 'SET', args: ['p:0:ann@example.com', 'winter'] })(null, [7, 'autumn']);
  recorder.step(Number.MAX_SAFE_INTEGER, '0', 'summer', 'granted');
  recorder.write(traceFile(folder.path, 3));
  expect(readTrace(folder.path).map(({ key, token, answer }) => `${key} ${token} ${answer}`)).toEqual([
    '0 <w3.1> null',
    '0 <w3.1> OK',
    '0:? <w3.2> null',
    '0:? <w3.2> [7, ?]',
    '0 <w3.1> null',
  ]);
});
