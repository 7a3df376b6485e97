/** The common part of the decoders of ZooKeeper and etcd, whose traffic lockbench only observes. */
import { unescape } from 'node:querystring';
import type { Conversation, Reply, WireReply, WireRequest } from './conversation.js';

const mostNames = 4;
/** Also undoes URL encoding, with which locks put their name into a path, so that the name can be recognised. */
const latin1Of = (text: string): string => Buffer.from(unescape(text)).toString('latin1');

export const valueReply = (text: string): Reply => ({ kind: 'value', value: latin1Of(text), meaning: 'name' });
export const notification = (...words: string[]): Reply => ({ kind: 'notification', words: words.map(latin1Of) });

export function namesReply(names: readonly string[]): Reply {
  return { kind: 'list', length: names.length, items: names.slice(0, mostNames).map(valueReply) };
}

/** No proxy forwards these messages, so `bytes` has only the words of a command, which repeats have in common. */
export abstract class BinaryConversation implements Conversation {
  /** The readers of the frames have limits of their own. */
  readonly buffered = 0;

  /** Yields the operation and the key of each request that gets a reply. Throws if the bytes are malformed. */
  protected abstract commandsIn(chunk: Buffer): Iterable<readonly string[]>;
  protected abstract repliesIn(chunk: Buffer): Iterable<Reply>;

  sent(chunk: string): readonly WireRequest[] {
    try {
      const commands = [...this.commandsIn(Buffer.from(chunk, 'latin1'))].map((words) => words.map(latin1Of));
      return commands.map((words) => ({ bytes: words.join(), commands: [words], hasReply: true }));
    } catch {
      return [{ bytes: '', commands: [], hasReply: false, isForeign: true }];
    }
  }

  answered(chunk: string): readonly WireReply[] {
    try {
      const replies = [...this.repliesIn(Buffer.from(chunk, 'latin1'))];
      return replies.map((content) => ({ bytes: '', isNotification: content.kind === 'notification', content }));
    } catch {
      return [{ bytes: '', isNotification: false, content: valueReply('an unreadable reply') }];
    }
  }
}
