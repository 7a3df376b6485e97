/** A port that hands each new connection to one of several proxies, depending on who is calling. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import type { TcpProxy } from './proxy.js';

export interface SwitchRule<Link> {
  /** The part of a connection that identifies its caller. */
  readonly reads: 'source address' | 'first message';
  /** Each mark is a whole address, or a text that the first message contains in upper or lower case. */
  readonly routes: readonly (readonly [mark: string, link: Link])[];
  /** The proxy for connections without a mark. */
  readonly fallback: Link;
  /** Changes the first message of connections without a mark. Both texts are Latin-1. */
  readonly replace?: readonly [text: string, by: string];
}

export class Switch {
  /** Null until the proxies exist, which can need the port of this switch. */
  rule: SwitchRule<TcpProxy> | null = null;
  readonly #server = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket));

  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  #accept(socket: Socket): void {
    if (this.rule === null) return void socket.destroy();
    const { reads, routes, fallback, replace } = this.rule;
    if (reads === 'source address')
      return (routes.find(([mark]) => mark === socket.remoteAddress)?.[1] ?? fallback).accept(socket);
    const giveUp = (): void => void socket.destroy();
    socket.on('error', giveUp).on('end', giveUp);
    socket.once('data', (bytes: Buffer) => {
      socket.pause().off('end', giveUp);
      const text = bytes.toString('latin1');
      const proxy = routes.find(([mark]) => text.toLowerCase().includes(mark.toLowerCase()))?.[1];
      socket.unshift(proxy === undefined && replace ? Buffer.from(text.replace(...replace), 'latin1') : bytes);
      (proxy ?? fallback).accept(socket);
      socket.resume();
    });
  }
}
