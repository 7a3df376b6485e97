/** Reads the requests of a lock from the writes of this process, each with the line of the user's code that sent it. */
import { Socket } from 'node:net';
import { relative } from 'node:path';
import { shownStatement } from '../../../base/sql/without-values.js';
import { watchWrites, type ServerStream } from '../../../rules/server-waits.js';
import { addressOf, watchConnections } from '../../../user-code/connections.js';
import { packagesIn, stackHere } from '../../../user-code/user-code.js';
import type { BackendName, JobCommand } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { conversations } from '../../../backends/conversations.js';
import type { Conversation } from '../../../backends/shared/conversation.js';
import { isGreeting } from '../../../verify/virtual-time/command-kinds.js';
import { commandPlaceIn } from '../../../user-code/generic-wrapper.js';

export interface JobRequest extends Omit<JobCommand, 'isRelease'> {
  /** The request with all its arguments. */
  readonly text: string;
}

const longestName = 60;

export class JobRequests {
  /** Number of connections to the servers that were opened so far. */
  connections = 0;
  readonly #requests: JobRequest[] = [];
  readonly #conversations = new WeakMap<Socket, Conversation | undefined>();

  constructor(
    private readonly backend: BackendName,
    endpoints: readonly NodeEndpoint[],
  ) {
    const addresses = endpoints.map(addressOf);
    watchConnections((address, socket) => {
      if (!addresses.includes(address)) return true;
      this.connections += 1;
      this.#conversations.set(socket, conversations[backend]?.());
      return true;
    });
    watchWrites((stream, data, roundTrip) => {
      for (const request of this.#read(stream, data.toString('latin1'))) {
        const stack = stackHere();
        const place = commandPlaceIn(stack);
        const origin = place && { file: relative('', place.file), line: place.line, packages: packagesIn(stack) };
        this.#requests.push({ ...request, roundTrip, origin });
      }
    });
  }

  /** Returns the requests since the previous call. */
  take(): readonly JobRequest[] {
    return this.#requests.splice(0);
  }

  #read(stream: ServerStream, text: string): readonly Pick<JobRequest, 'name' | 'text'>[] {
    if (!(stream instanceof Socket)) {
      const method = /^\/(?:etcdserver|v3lock|v3election)pb\.\w+\/(\w+)/.exec(String(stream.sentHeaders[':path']));
      // The renewal of a lease is a heartbeat.
      return method === null || method[1] === 'LeaseKeepAlive' ? [] : [{ name: method[1], text }];
    }
    const sent = this.#conversations.get(stream)?.sent(text) ?? [];
    return sent
      .flatMap(({ commands }) => commands)
      .filter((words) => this.backend !== 'redis' || !isGreeting(words))
      .map((words) => ({
        name: this.backend === 'postgres' ? `"${shownStatement(words[0], longestName)}"` : words[0].toUpperCase(),
        text: words.join(' '),
      }));
  }
}
