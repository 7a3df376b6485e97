import type { RedisConnection, RedisNode } from '../../contract/index.js';

/** Cache of the wrapped Redis clients. Each is wrapped only once, because `Releases` compares clients with `===`. */
const converted = new WeakMap<RedisNode, RedisNode>();

/** Wraps a Redis client, so that its connections offer `connectionNumber` under the old name `incarnation` too. */
export function withBothNames(node: RedisNode): RedisNode {
  const known = converted.get(node) ?? convert(node);
  converted.set(node, known);
  converted.set(known, known);
  return known;
}

function convert(node: RedisNode): RedisNode {
  return {
    index: node.index,
    shared: convertConnection(node.shared),
    async borrow(cancel) {
      const { lane, giveBack } = await node.borrow(cancel);
      return { lane: convertConnection(lane), giveBack };
    },
    onIncarnation: (listener) => node.onIncarnation(listener),
    subscribe: (channel, onMessage, onState) => node.subscribe(channel, onMessage, onState),
  };
}

function convertConnection(connection: RedisConnection): RedisConnection {
  const number = (): number => connection.connectionNumber ?? connection.incarnation;
  return {
    get connectionNumber() {
      return number();
    },
    get incarnation() {
      return number();
    },
    get up() {
      return connection.up;
    },
    send: (command, timeoutMs, tag, done) => connection.send(command, timeoutMs, tag, done),
    group: (commands, timeoutMs, tag, done) => connection.group(commands, timeoutMs, tag, done),
    settled: () => connection.settled(),
  };
}
