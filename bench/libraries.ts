/** `npm run bench:libraries`: runs `lockbench conform` on the npm libraries, and writes results/published/libraries.md. */
import type { ConformDocument } from '../src/judge/conform/results.js';
import { reportOf } from './newest-report.js';
import { publish } from './publish.js';

/** Maps the name of a conformance test to the bug that the test detects. */
const faultOfCase = {
  'does-not-grant-after-late-answers': 'can return an expired lock',
  'lease-ends-before-key-expires': 'trusts its lease a little too long',
  'recovers-when-nobody-gets-a-quorum': 'blocks itself after a split vote',
  'lost-answer-leaves-no-key': 'leaves its key after a lost answer',
  'keeps-waiting-while-a-server-restarts': 'fails while a server restarts',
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
  return `- **It ${fault}**: ${names.length} of ${locks.length}. ${names.join(', ')}`.trim();
});

/** The name of a failed test says what it checks, and `--case` prints the rest. */
const names = markdown.replace(/^(- `[\w-]+`): .*/gm, '$1');

publish(
  'libraries',
  `# Lock libraries for Node under test

What does a published lock do if servers answer late, connections break, or servers are down? [\`lockbench conform\`](../../docs/conform.md) gave ${results[0].cases.length} small tests to ${locks.length} locks.
[Known locks](../../docs/known-locks.md#libraries) explains the failures that matter most.

${faults.join('\n')}

The server is ${servers.find((name) => name.startsWith('Redis'))}, and the libraries have [\`profile=tuned\`](../../docs/strategies.md#published-libraries). To test their defaults, use \`redlock-v5@profile=default\`.
\`--case NAME\` repeats one test. "Not promised" tests ask for something that a library does not offer, such as a fair order. "Not possible" tests need something that it does not have, such as several servers.

## The report

A lock counts once for each of its clients.

${names}`,
);
