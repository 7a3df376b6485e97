/**
 * Learns the addresses that a Redis Sentinel or a Redis Cluster announces, from the replies that the user's client gets.
 * Asking the servers instead would fail during the faults in which a client needs a new address.
 */
import type { Socket } from 'node:net';
import { addressOf } from '../connections.js';

const bulk = String.raw`\r\n\$\d+\r\n`;
const host = String.raw`(?<host>[\w.:?-]*)`;
const port = String.raw`(?<port>\d{1,5})`;

const patternsOf = (...sources: string[]): readonly RegExp[] => sources.map((source) => new RegExp(source, 'g'));

/** A redirection of a Cluster, and the event of a Sentinel about a new primary. */
const unasked = patternsOf(
  String.raw`(?:^|\n)-(?:MOVED|ASK) \d+ ${host}:${port}\r`,
  String.raw`\+switch-master${bulk}\S+ \S+ \d+ ${host} ${port}\r`,
);

/** The replies to these commands look like stored data, so they count only on a connection that has sent the command. */
const replies: Readonly<Record<string, readonly RegExp[]>> = {
  // CLUSTER SLOTS, NODES and SHARDS.
  cluster: patternsOf(
    String.raw`${bulk}${host}\r\n:${port}\r\n\$40\r\n`,
    String.raw`[0-9a-f]{40} ${host}:${port}@`,
    String.raw`port\r\n:${port}\r\n(?:.*\r\n){4,8}?\$8\r\nendpoint${bulk}${host}\r`,
  ),
  // The address of the primary, and the lists of servers.
  sentinel: patternsOf(
    String.raw`(?:^|\n)\*2${bulk}${host}${bulk}${port}\r`,
    String.raw`\nip${bulk}${host}${bulk}port${bulk}${port}\r`,
  ),
};
const question = /\*\d+\r\n\$[78]\r\n(cluster|sentinel)\r/i;

/** No announcement is shorter, in bytes. The replies to a lock's own commands usually are. */
const shortest = 16;
/** An announcement can be split over two reads, so this many bytes of the earlier one are searched again. */
const overlap = 512;

function addressesIn(text: string, patterns: readonly RegExp[], ownHost: string): readonly string[] {
  // A Cluster leaves the host out if it is that of the replying server.
  return patterns
    .filter((pattern) => text.search(pattern) >= 0)
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .map(({ groups = {} }) =>
      addressOf({ host: groups['host'].replace(/^\??$/, ownHost), port: Number(groups['port']) }),
    );
}

/** Adds each address that the server of a socket announces to `announced`, before the client reads it. */
export function watchAnnouncements(socket: Socket, address: string, announced: Set<string>): void {
  const ownHost = address.replace(/:\d+$/, '');
  const push = socket.push.bind(socket);
  const [write, writeParts] = [socket._write.bind(socket), socket._writev?.bind(socket)];
  let [earlier, patterns] = ['', unasked];
  const noteQuestion = (text: string): void => {
    const command = patterns === unasked ? question.exec(text)?.[1] : undefined;
    if (command !== undefined) patterns = [...unasked, ...replies[command.toLowerCase()]];
  };
  socket._write = (chunk: Buffer | string, encoding, done) => {
    noteQuestion(chunk.toString());
    write(chunk, encoding, done);
  };
  socket._writev = (parts, done) => {
    noteQuestion(parts.map(({ chunk }) => String(chunk)).join(''));
    writeParts?.(parts, done);
  };
  socket.push = (chunk: unknown, encoding) => {
    if (!Buffer.isBuffer(chunk)) return push(chunk, encoding);
    const isShortReply = chunk.length < shortest && chunk.at(-1) === 0x0a;
    if (earlier !== '' || !isShortReply) {
      const text = earlier + chunk.toString('latin1');
      for (const one of addressesIn(text, patterns, ownHost)) announced.add(one);
      earlier = isShortReply ? '' : text.slice(-overlap);
    }
    return push(chunk, encoding);
  };
}
