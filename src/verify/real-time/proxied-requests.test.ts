import { describe, expect, it } from 'vitest';
import { wireMessage } from '../../backends/postgres/postgres-wire.js';
import { wallClock } from '../../base/clock.js';
import { seededRandom } from '../../base/random.js';
import { PostgresConversation } from '../../backends/postgres/postgres-conversation.js';
import { postgresAnswer, postgresSent } from './proxied-requests.js';
import { aged } from './stored-locks.js';
import { loadSqlParser } from '../../base/sql/parse-sql.js';

await loadSqlParser();

const startup = '\0\0\0\t\0\u0003\0\0\0';
const ready = (state: string): string => wireMessage('Z', state);
const prepared = [
  wireMessage('P', 'take\0SELECT pg_try_advisory_lock($1)\0\0\0'),
  wireMessage('H', ''),
  wireMessage('B', '\0take\0\0\0\0\u0001\0\0\0\u000242\0\0'),
  wireMessage('E', '\0\0\0\0\0'),
  wireMessage('S', ''),
];
const fromClient = [startup, wireMessage('Q', 'BEGIN\0'), ...prepared, wireMessage('Q', 'commit\0')].join('');
const fromServer = [
  wireMessage('R', '\0\0\0\0') + ready('I'),
  wireMessage('C', 'BEGIN\0') + ready('T'),
  wireMessage('D', '\0\u0001\0\0\0\u0001f') + wireMessage('C', 'SELECT 1\0') + ready('T'),
  wireMessage('E', 'SERROR\0C40001\0Mtry again\0\0') + ready('I'),
].join('');

describe('a conversation with PostgreSQL', () => {
  it('has the same requests and answers, however the network splits the bytes', () => {
    const random = seededRandom(1, 'chunks');
    const chunksOf = (bytes: string): string[] => {
      const size = 1 + Math.floor(random() * 40);
      return bytes === '' ? [] : [bytes.slice(0, size), ...chunksOf(bytes.slice(size))];
    };
    for (let round = 0; round < 200; round += 1) {
      const conversation = new PostgresConversation();
      const sent = chunksOf(fromClient).flatMap((chunk) => conversation.sent(chunk).map(postgresSent));
      expect(sent.map(({ bytes }) => bytes).join('')).toBe(fromClient);
      expect(
        sent.filter(({ replies }) => replies > 0).map(({ commands, refused }) => [commands, refused !== null]),
      ).toEqual([
        [[], false],
        [[['BEGIN']], true],
        [[['SELECT pg_try_advisory_lock($1)', '42']], true],
        [[['commit']], false],
      ]);
      const replies = chunksOf(fromServer).flatMap((chunk) => conversation.answered(chunk));
      expect(replies.map((reply) => ({ text: postgresAnswer(reply), isInTransaction: reply.isInTransaction }))).toEqual(
        [
          { text: '+OK\r\n', isInTransaction: false },
          { text: '+OK\r\n', isInTransaction: true },
          { text: '+f\r\n', isInTransaction: true },
          { text: '-try again\r\n', isInTransaction: false },
        ],
      );
    }
  });

  it.each([
    ['N', 1],
    ['S', 0],
  ])('is read only if it is not encrypted (answer %s)', (answer, statements) => {
    const conversation = new PostgresConversation();
    conversation.sent('\0\0\0\b\u0004\u00d2\u0016/');
    conversation.answered(answer);
    if (answer === 'S') conversation.sent('\u0016\u0003\u0001');
    expect(conversation.sent(startup + wireMessage('Q', 'BEGIN\0')).flatMap(({ commands }) => commands)).toHaveLength(
      statements,
    );
  });
});

it('ages only the current times in stored data', () => {
  const now = wallClock();
  const older = (text: string): string => aged(text).text;
  expect(older(`{"until": "${now.toISOString()}"}`)).toContain(`"${now.getUTCFullYear() - 4}-`);
  expect(now.getTime() - Number(older(String(now.getTime())))).toBe(4 * 365 * 86_400_000);
  for (const text of ['2001-01-01T00:00:00Z', '1234567890', '17'])
    expect(aged(text)).toEqual({ text, latestMs: -Infinity });
});
