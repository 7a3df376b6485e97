/**
 * Entry point of the thread that forwards data between clients and servers. Do not run other work in this thread,
 * because it would delay the data.
 */
import { parentPort } from 'node:worker_threads';
import { errorData } from '../../contract/errors.js';
import { exactlyAfter } from '../../base/exact-timer.js';
import { seededRandom } from '../../base/random.js';
import type { Answer, FromRelays, RelayRequest, RelayRoute, ToRelays } from './thread.js';
import { startRelay, type Relay } from './relay.js';
import { fromLinkState } from './state.js';
import { Switch } from './switch.js';

const port = parentPort!;
const relays: Relay[] = [];
const switches = new Map<number, Switch>();

port.on('message', ({ id, ...question }: ToRelays) => {
  handle(question).then(
    (answer) => send({ kind: 'answer', id, answer }),
    (error: unknown) => send({ kind: 'failed', id, error: errorData(error) }),
  );
});
send({ kind: 'ready' });

async function handle(question: RelayRequest): Promise<Answer> {
  if (question.kind === 'open') return open(question.routes, question.seed);
  if (question.kind === 'open switch') {
    const opened = new Switch();
    const number = await opened.listen();
    switches.set(number, opened);
    return { kind: 'listening', port: number };
  }
  if (question.kind === 'route') {
    const { routes, fallback } = question.rule;
    switches.get(question.port)!.rule = {
      ...question.rule,
      routes: routes.map(([mark, link]) => [mark, relayAt(link)]),
      fallback: relayAt(fallback),
    };
    return { kind: 'done' };
  }
  const relay = relays[question.link];
  switch (question.kind) {
    case 'set':
      relay.set(fromLinkState(question.state));
      return { kind: 'done' };
    case 'reset':
      relay.reset(question.midReply);
      return { kind: 'done' };
    case 'move':
      relay.moveTo(question.upstream, question.oldConnections);
      return { kind: 'done' };
    case 'distance':
      relay.setPermanentDelay(question.roundTripMs / 2, exactlyAfter);
      return { kind: 'done' };
    case 'touched':
      return { kind: 'touched', count: relay.touched() };
  }
}

function relayAt(number: number): Relay {
  return relays.find(({ endpoint }) => endpoint.port === number)!;
}

async function open(routes: readonly RelayRoute[], seed: number): Promise<Answer> {
  const opened = await Promise.all(routes.map((route) => openRoute(route, seed)));
  const first = relays.length;
  relays.push(...opened);
  const links = opened.map(({ endpoint }, i) => ({ link: first + i, port: endpoint.port }));
  return { kind: 'opened', links };
}

/**
 * Starts a TCP proxy (relay) to one server. Each proxy has its own random generator, so that traffic on one proxy does
 * not change the random delays of another.
 */
async function openRoute({ name, upstream, initial, redials }: RelayRoute, seed: number): Promise<Relay> {
  const { delayMs = 0, jitterMs = 0, ...others } = initial;
  const relay = await startRelay(upstream, {
    permanent: { delayMs, jitterMs },
    redials,
    random: seededRandom(seed, `relay, ${name}`),
    ...(delayMs > 0 ? { timer: exactlyAfter } : {}),
  });
  relay.set(others);
  return relay;
}

function send(message: FromRelays): void {
  port.postMessage(message);
}
