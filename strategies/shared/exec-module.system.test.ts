import { expect, it } from 'vitest';
import { delay } from '../../src/base/clock.js';
import { seededRandom } from '../../src/base/random.js';
import { parseAnswer } from './exec-answer.js';
import { execModule, type Program } from './exec-module.js';
import type { RenewedLock } from './lock-module.js';

/** Answers every request with a line that contains no lock, which means that the lock is busy. */
const program = { command: 'cat' };

it('pauses and kills the processes of a lock', async () => {
  const lock = await execModule(program)({ urls: [] });
  expect(await lock.acquire('key', 1000, 0)).toBeNull();
  lock.signal('SIGSTOP');
  let isAnswered = false;
  const answer = lock.acquire('key', 1000, 0).then(() => (isAnswered = true));
  await delay(50);
  expect(isAnswered).toBe(false);
  lock.signal('SIGCONT');
  await answer;
  const unanswered = lock.acquire('key', 1000, 0);
  lock.signal('SIGSTOP');
  lock.signal('SIGKILL');
  await unanswered.catch(() => {});
  // A request can still reach the killed process. As soon as its end is known, the next request starts a new process.
  const next = (): Promise<unknown> => lock.acquire('key', 1000, 0).catch(() => delay(50).then(next));
  expect(await next()).toBeNull();
  lock.close?.();
});

it('measures what a process costs', async () => {
  const lock = await execModule(program)({ urls: [] });
  expect(lock.processRoundTripUs).toBeGreaterThan(0);
  const without = await execModule(program, { command: ['/no/such/program'] })({ urls: [] });
  expect(without.processRoundTripUs).toBeNull();
});

it('answers requests that are sent at the same time in their order', async () => {
  const lock = await execModule({ command: ['sed', '-u', 's/.*"do":"\\([a-z]*\\)".*/{"lock":"\\1"}/'] })({ urls: [] });
  const held = await lock.acquire('key', 1000, 0);
  await expect(Promise.all([lock.extend!(held, 1000), lock.release(held)])).resolves.toEqual([true, { lost: false }]);
  lock.close?.();
});

it('gives each client a process of its own, also after a lock was released twice', async () => {
  const lock = await execModule({ command: `while read request; do echo "{\\"lock\\":$$}"; done` })({ urls: [] });
  const first = await lock.acquire('key', 1000, 0);
  await lock.release(first);
  await lock.release(first);
  const held = (await Promise.all([lock.acquire('a', 1000, 0), lock.acquire('b', 1000, 0)])) as { lock: string }[];
  expect(held[0]!.lock).not.toBe(held[1]!.lock);
  lock.close?.();
});

it('reports a lease that the program has extended, or has lost', async () => {
  const answers = '{"lock":1}\\n{"renewedUntil":7}';
  const lock = await execModule({ command: `while read request; do sleep 0.01; printf '${answers}\\n'; done` })({
    urls: [],
  });
  const held = (await lock.acquire('key', 1000, 0)) as RenewedLock;
  const renewed = new Promise((resolve) => held.onRenewed(resolve));
  await lock.extend!(held, 1000);
  expect(await renewed).toBe(7);
  lock.close?.();
});

/** A program that writes `output` after each request. */
const answering = (output: string): Program => ({
  command: ['sh', '-c', 'while read -r request; do printf "%s\\n" "$0"; done', output],
});
const goFields = '"busy":false,"lost":false,"error":"","expiresAt":0,"fence":0,"renewedUntil":0';

it.each([
  ['Go', `{"lock":"a",${goFields}}`],
  ['Go without tags', '{"Lock":"a","Busy":false,"Error":null,"ExpiresAt":"0001-01-01T00:00:00Z"}'],
  ['Java', '{"lock":"a","busy":null,"lost":null,"error":null,"expiresAt":null,"fence":null,"renewedUntil":null}'],
  ['PHP', '\ufeff{"lock":"a","busy":0,"lost":0,"error":false}\r'],
  ['a program that logs', '\n[main] INFO connected\n{"lock":"a"}'],
])('reads a grant, an extension and a release from %s', async (_, output) => {
  const lock = await execModule(answering(output))({ urls: [] });
  const held = await lock.acquire('key', 1000, 0);
  expect(Object.keys(held!)).toEqual(['process', 'key', 'lock', 'isReleased', 'onRenewed']);
  expect([await lock.extend!(held, 1000), await lock.release(held)]).toEqual([true, { lost: false }]);
  lock.close?.();
});

it.each([
  ['{"lock":"","busy":true,"lost":false,"error":""}', { busy: true }],
  ['{"lock":0,"busy":true}', { busy: true }],
  ['{"lock":{"token":""},"busy":true}', { busy: true }],
  ['{"lock":"","error":""}', {}],
  ['[]', {}],
  ['null', {}],
  ['{"lock":0}', { lock: '0' }],
  ['{"lost":1,"error":[]}', { lost: true }],
  ['{"lock":"","error":"no \\"route\\""}', { error: 'no "route"' }],
  ['{"error":{"message":"down"}}', { error: '{"message":"down"}' }],
  ['{"Error":{}}', { error: '{}' }],
  ['{"lock":1,"fence":9007199254740993}', { lock: '1', fence: '9007199254740993' }],
  ['{"lock":1,"expires_at":1.7672256e+12}', { lock: '1', expiresAt: 1767225600000 }],
  ['{"lock":1,"ExpiresAt":"2026-01-01T01:00:00.000000001+01:00"}', { lock: '1', expiresAt: 1767225600000 }],
  ['{"lock":"","error":"","renewedUntil":"7"}', { renewedUntil: 7 }],
  ['{"renewedUntil":0}', { renewedUntil: 0 }],
  ['OK', null],
])('reads the answer %s', (line, answer) => expect(parseAnswer(line)).toEqual(answer));

it('finds the lock in any JSON object', () => {
  const random = seededRandom(1, 'answers');
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!;
  const text = (): string => pick(['lock', '"lock":', '\\', '},', '[', '鍵\u2028']);
  const value = (): unknown =>
    pick<() => unknown>([text, () => 1.5, () => [value(), text()], () => ({ [text()]: value(), error: 'x' })])();
  for (let round = 0; round < 500; round += 1) {
    const lock = value();
    const line = JSON.stringify({ a: value(), lock, b: value() }, null, pick([0, 1])).replaceAll('\n', '');
    expect(JSON.parse(parseAnswer(line)!.lock!), line).toEqual(lock);
  }
});

it.each(['9223372036854775807', '{"id":18446744073709551615, "ttl":1.0}'])(
  'gives the lock %s back unchanged, and sends whole numbers',
  async (token) => {
    // Answers the second and the third request with an error that contains the request.
    const script = `read -r first; echo '{"lock":${token}}'; while read -r next; do echo "{\\"error\\":$next}"; done`;
    const lock = await execModule({ command: script })({ urls: [] });
    await expect(lock.release(await lock.acquire('k', 1000, 0))).rejects.toThrow(`"lock":${token}}`);
    await expect(lock.acquire('k', 999.5, 4999.98)).rejects.toThrow('"ttlMs":1000,"waitMs":5000}');
    lock.close?.();
  },
);

it('fails a request that gets no JSON', async () => {
  const lock = await execModule(answering('OK'))({ urls: [] });
  await expect(lock.acquire('key', 1000, 0)).rejects.toThrow('a line that is not JSON: OK');
  lock.close?.();
});
