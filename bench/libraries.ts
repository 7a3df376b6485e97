/** `npm run bench:libraries`: runs `lockbench conform` on the npm libraries, and writes results/published/libraries.md. */
import type { ConformDocument } from '../src/verify/conform/results.js';
import { reportOf } from './newest-report.js';
import { publish } from './publish.js';

/** Maps the name of a conformance test to the bug that the test detects. */
const faultOfCase = {
  'does-not-grant-after-late-answers': 'can return a lock that has already expired when replies are late',
  'lease-ends-before-key-expires': 'let the holder rely on its lease after the key has expired',
  'recovers-when-nobody-gets-a-quorum': 'block themselves after a split vote, in which no client reaches a quorum',
  'lost-answer-leaves-no-key': 'leave a key behind when a reply is lost',
  'keeps-waiting-while-a-server-restarts': 'fail to acquire if a server restarts during the wait',
} as const;

const locks = [
  'redis-semaphore',
  'redis-semaphore-redlock',
  'redlock-v4',
  'redlock-v5',
  'sesamecare-redlock',
  'redlock-universal',
  'simple-redis-mutex',
];
const { markdown, json, servers } = reportOf('conform', '--strategy', locks.join(','));
const { results } = json as ConformDocument;

const faults = Object.entries(faultOfCase).map(([name, fault]) => {
  const failing = results.filter(({ cases }) => cases.some((one) => one.case === name && one.verdict === 'fail'));
  const names = [...new Set(failing.map(({ strategy }) => `\`${strategy}\``))];
  return `- **${names.length} of ${locks.length}** ${fault}: ${names.join(', ') || 'none'}.`;
});

/** The name of a failed test says what it checks, and `--case` prints the rest. */
const names = markdown.replace(/^(- `[\w-]+`): .*/gm, '$1');

const testedTwice = locks.filter((lock) => results.filter(({ strategy }) => strategy === lock).length > 1);

publish(
  'libraries',
  `# Conformance of lock libraries for Node

What does a lock library do when Redis replies late, a connection breaks, or a server is down? [\`lockbench conform\`](../../docs/full-strategy.md#conformance-tests) ran ${results[0].cases.length} tests against ${locks.length} lock implementations from npm. The main results:

${faults.join('\n')}

[Known locks](../../docs/known-locks.md#libraries) explains the failures that matter most.

## How to read the report

- The report counts a lock once for each Redis client that it supports. It has ${results.length} rows for the ${locks.length} locks, because ${testedTwice.map((lock) => `\`${lock}\``).join(' and ')} ran on both ioredis and node-redis.
- **not promised** counts tests of a feature that the library does not offer, such as a fair order.
- **skipped** counts tests that need something the lock does not have, such as several servers.
- The lists below the table name the failed tests. To rerun one and see its evidence, add \`--case NAME\` to the command at the end.

## Method and limits

The server is ${servers.find((name) => name.startsWith('Redis'))}. The libraries' code is unchanged, but they run with [lockbench's settings](../../docs/strategies.md#published-libraries) (\`profile=tuned\`). To test a library with its own defaults, name it as in \`redlock-v5@profile=default\`.

## The report

${names}`,
);
