// Uses the tools for lock designs without a server, with a clock and a Redis client of its own.
import * as lockbench from 'lockbench';

const {
  ballot,
  ballotInTurn,
  call,
  CancelSource,
  compareAndDelete,
  evalSha,
  everyMsFor,
  keepAlive,
  Lease,
  Releases,
  retryPolicy,
  script,
  send,
  sendToAll,
  setIfAbsent,
  withSource,
} = lockbench;
const printed = {};
const turn = () => new Promise((resolve) => setImmediate(resolve));

let now = 0;
let timers = [];
const env = {
  nowMs: () => now,
  after(ms, fn) {
    const timer = { at: now + ms, fn };
    timers.push(timer);
    return () => (timers = timers.filter((one) => one !== timer));
  },
  random: () => 0.5,
  retry: retryPolicy({ kind: 'uniform', minMs: 10, maxMs: 30, limit: 2 }),
};
async function pass(ms) {
  for (const until = now + ms; now < until; now += 1) {
    const due = timers.filter(({ at }) => at <= now);
    timers = timers.filter(({ at }) => at > now);
    for (const { fn } of due) fn();
    await turn();
  }
}

class Server {
  sent = [];
  listeners = [];
  shared;
  constructor(index, answers) {
    this.index = index;
    const server = this;
    this.shared = {
      incarnation: 1,
      up: true,
      send(command, timeoutMs, tag, done) {
        server.sent.push(command.script?.name ?? command.name);
        const answer = answers.length > 1 ? answers.shift() : answers[0];
        setImmediate(() =>
          typeof answer === 'string' && answer !== 'OK'
            ? done(
                tag,
                { code: answer, fate: answer === 'NOSCRIPT' ? 'not-executed' : 'maybe-executed', message: answer },
                null,
              )
            : done(tag, null, answer),
        );
      },
      settled: async () => {},
    };
  }
  onIncarnation(listener) {
    this.listeners.push(listener);
    return () => {};
  }
  reconnect() {
    this.shared.up = false;
    for (const listener of this.listeners) listener(1, false);
    this.shared.up = true;
    this.shared.incarnation = 2;
    for (const listener of this.listeners) listener(2, true);
  }
}

const take = setIfAbsent('k', 'token', 100);
const isOk = (reply) => reply === 'OK';
const three = (...answers) => answers.map((answer, i) => new Server(i, [answer]));
printed.ballot = await ballot(three('OK', null, 'OK'), take, 50, 2, isOk);
printed.ballotInTurn = await ballotInTurn(three('RESET', null, 'OK'), take, 50, 2, isOk);
printed.call = await call(new Server(0, ['OK']).shared, take, 50);

const forgetful = new Server(0, ['NOSCRIPT', 1]);
printed.send = await new Promise((resolve) =>
  send(forgetful.shared, evalSha(compareAndDelete, 'k', 'token'), 50, (failure, reply) => resolve([failure, reply])),
);
printed.sendToAll = await new Promise((resolve) => {
  const replies = [];
  sendToAll(three(1, 2, 3), take, 50, (tag, _, reply) => replies.push([tag, reply]) === 3 && resolve(replies));
});

const server = new Server(0, ['RESET', 1]);
const releases = new Releases([server], env, 50);
printed.firstAnswer = await new Promise((resolve) =>
  releases.sendAll([server], { command: evalSha(compareAndDelete, 'k', 'token'), sinceMs: 0, untilMs: 100 }, (reply) =>
    resolve(reply === undefined),
  ),
);
await turn();
printed.owed = releases.backlog().pending;
server.reconnect();
await releases.quiesce();
printed.released = [server.sent, releases.backlog().pending];
releases.close();

const told = [];
const lease = new Lease('k', 'token', 30, 0);
lease.onLost(() => told.push('lost'));
const answers = ['extended', 'refused'];
const session = {
  async extend(grant, ttlMs) {
    if (grant.isOver(now)) return { kind: 'lost' };
    const kind = answers.shift();
    if (kind === 'extended') grant.validUntilMs = now + ttlMs;
    return { kind, validUntilMs: grant.validUntilMs };
  },
};
const stop = keepAlive(session, lease, { ttlMs: 30, everyMs: everyMsFor(30), maxExtensions: 5 }, env, {
  onSent: () => told.push('sent'),
  onAnswer: (outcome) => told.push(outcome.kind),
  onOver: () => told.push('over'),
  onError: (error) => told.push(String(error)),
});
await pass(60);
printed.keepAlive = [told, await stop()];

const source = new CancelSource();
source.onCancel(() => told.push('cancelled'));
source.cancel();
printed.cancelled = [source.cancelled, told.at(-1), lockbench.noCancel.cancelled];
printed.delays = [1, 2, 3].map((retry) => env.retry.delayMs(retry, env.random));

const database = { get: () => 'token', del: () => true };
const ownScript = script('own', 'return 1', () => 1);
printed.scripts = [
  compareAndDelete.model(database, ['k'], ['token']),
  ownScript.sha,
  withSource(evalSha(ownScript, 'k')).args,
];
printed.tables = [
  lockbench.errorCodes.NOT_EMPTY,
  lockbench.exitCodes,
  lockbench.latencyNames,
  lockbench.faultEvents,
  lockbench.thresholdOperators,
  lockbench.resourceOps,
  lockbench.sentinelCount,
];
printed.names = lockbench.fairScripts.map(({ name }) => name);
console.log(JSON.stringify(printed, null, 2));
