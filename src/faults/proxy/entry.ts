/**
 * Entry point of the thread that forwards data between clients and servers. Do not run other work in this thread,
 * because it would delay the data.
 */
import { parentPort } from 'node:worker_threads';
import { errorData } from '../../contract/errors.js';
import { exactlyAfter } from '../../base/exact-timer.js';
import { seededRandom } from '../../base/random.js';
import type { Answer, FromProxies, ProxyRequest, ProxyRoute, ToProxies } from './thread.js';
import { startProxy, type TcpProxy } from './proxy.js';
import { fromLinkState } from './state.js';
import { Switch } from './switch.js';

const port = parentPort!;
const proxies: TcpProxy[] = [];
const switches = new Map<number, Switch>();

port.on('message', ({ id, ...question }: ToProxies) => {
  handle(question).then(
    (answer) => send({ kind: 'answer', id, answer }),
    (error: unknown) => send({ kind: 'failed', id, error: errorData(error) }),
  );
});
send({ kind: 'ready' });

async function handle(question: ProxyRequest): Promise<Answer> {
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
      routes: routes.map(([mark, link]) => [mark, proxyAt(link)]),
      fallback: proxyAt(fallback),
    };
    return { kind: 'done' };
  }
  const proxy = proxies[question.link];
  switch (question.kind) {
    case 'set':
      proxy.set(fromLinkState(question.state));
      return { kind: 'done' };
    case 'reset':
      proxy.reset(question.midReply);
      return { kind: 'done' };
    case 'move':
      proxy.moveTo(question.upstream, question.oldConnections);
      return { kind: 'done' };
    case 'distance':
      proxy.setPermanentDelay(question.roundTripMs / 2, exactlyAfter);
      return { kind: 'done' };
    case 'pass one':
      return { kind: 'passed', hasPassed: proxy.passOneReply() };
    case 'touched':
      return { kind: 'touched', count: proxy.touched() };
  }
}

function proxyAt(number: number): TcpProxy {
  return proxies.find(({ endpoint }) => endpoint.port === number)!;
}

async function open(routes: readonly ProxyRoute[], seed: number): Promise<Answer> {
  const opened = await Promise.all(routes.map((route) => openRoute(route, seed)));
  const first = proxies.length;
  proxies.push(...opened);
  const links = opened.map(({ endpoint }, i) => ({ link: first + i, port: endpoint.port }));
  return { kind: 'opened', links };
}

/**
 * Starts a TCP proxy to one server. Each proxy has its own random generator, so that traffic on one proxy does
 * not change the random delays of another.
 */
async function openRoute({ name, upstream, initial, redials }: ProxyRoute, seed: number): Promise<TcpProxy> {
  const { delayMs = 0, jitterMs = 0, ...others } = initial;
  const proxy = await startProxy(upstream, {
    permanent: { delayMs, jitterMs },
    redials,
    random: seededRandom(seed, `relay, ${name}`),
    ...(delayMs > 0 ? { timer: exactlyAfter } : {}),
  });
  proxy.set(others);
  return proxy;
}

function send(message: FromProxies): void {
  port.postMessage(message);
}
