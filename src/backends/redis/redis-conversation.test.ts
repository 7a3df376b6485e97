import { expect, it } from 'vitest';
import { request as array } from '../../verify/virtual-time/resp.js';
import { RedisConversation } from './redis-conversation.js';

it.each([
  ['subscribe', ['message', 'news', 'free']],
  ['ssubscribe', ['smessage', 'news', 'free']],
  ['psubscribe', ['pmessage', 'new*', 'news', 'free']],
])('after %s, takes %j for a notification, and not for the reply to a PING', (command, words) => {
  const conversation = new RedisConversation();
  conversation.sent(array(command, words[1]) + array('ping'));
  const confirmation = `${array(command, words[1]).replace('*2', '*3')}:1\r\n`;
  const replies = conversation.answered(confirmation + array(...words) + array('pong', ''));
  expect(replies.map(({ isNotification }) => isNotification)).toEqual([false, true, false]);
  expect(replies[1].content).toEqual({ kind: 'notification', words });
});

it('takes a list that looks like a message for a reply if the connection has not subscribed', () => {
  const conversation = new RedisConversation();
  conversation.sent(array('lrange', 'list', '0', '-1'));
  expect(conversation.answered(array('message', 'news', 'free'))).toMatchObject([{ isNotification: false }]);
});
