/**
 * Learns the addresses that a Redis Sentinel or a Redis Cluster announces, from the replies that the user's client gets.
 * Asking the servers instead would fail during the faults in which a client needs a new address.
 */
import type { Socket } from 'node:net';
import { addressOf } from '../connections.js';

const bulk = String.raw`\r\n\$\d+\r\n`;
const host = String.raw`(?<host>[\w.:?-]*)`;
const port = String.raw`(?<port>\d{1,5})`;

const patterns = [
  // Cluster: a redirection, and the replies to CLUSTER SLOTS, CLUSTER NODES and CLUSTER SHARDS.
  String.raw`-(?:MOVED|ASK) \d+ ${host}:${port}\r`,
  String.raw`${bulk}${host}\r\n:${port}\r\n\$40\r\n`,
  String.raw`[0-9a-f]{40} ${host}:${port}@`,
  String.raw`port\r\n:${port}\r\n(?:.*\r\n){4,8}?\$8\r\nendpoint${bulk}${host}\r`,
  // Sentinel: the address of the primary, the lists of servers, and the event +switch-master.
  String.raw`(?:^|\n)\*2${bulk}${host}${bulk}${port}\r`,
  String.raw`\nip${bulk}${host}${bulk}port${bulk}${port}\r`,
  String.raw`\+switch-master${bulk}\S+ \S+ \d+ ${host} ${port}\r`,
].map((source) => new RegExp(source, 'g'));

/** No announcement is shorter, in bytes. The replies to a lock's own commands usually are. */
const shortest = 16;
/** An announcement can be split over two reads, so this many bytes of the earlier one are searched again. */
const overlap = 512;

/** @param ownHost The host of the server that has sent the text. A Cluster leaves the host out if it is that one. */
export function addressesAnnouncedIn(text: string, ownHost: string): readonly string[] {
  return patterns
    .flatMap((pattern) => [...text.matchAll(pattern)])
    .map(({ groups = {} }) =>
      addressOf({ host: groups['host'].replace(/^\??$/, ownHost), port: Number(groups['port']) }),
    );
}

/** Adds each address that the server of a socket announces to `announced`, before the client reads it. */
export function watchAnnouncements(socket: Socket, address: string, announced: Set<string>): void {
  const ownHost = address.replace(/:\d+$/, '');
  const push = socket.push.bind(socket);
  let earlier = '';
  socket.push = (chunk: unknown, encoding) => {
    if (!Buffer.isBuffer(chunk)) return push(chunk, encoding);
    const isShortReply = chunk.length < shortest && chunk.at(-1) === 0x0a;
    if (earlier !== '' || !isShortReply) {
      const text = earlier + chunk.toString('latin1');
      for (const one of addressesAnnouncedIn(text, ownHost)) announced.add(one);
      earlier = isShortReply ? '' : text.slice(-overlap);
    }
    return push(chunk, encoding);
  };
}
