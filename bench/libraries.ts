/** `npm run bench:libraries`: runs `lockbench conform` on the npm libraries, and writes results/published/libraries.md. */
import type { ConformDocument } from '../src/judge/conform/results.js';
import { faultOfCase } from '../src/reports/scorecard/libraries.js';
import { reportOf } from './newest-report.js';
import { publish } from './publish.js';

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

${markdown}`,
);
