/** Compares the reader with `sh`. The scripts can start only stubs, which record their name. */
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';
import { readScript } from './read-script.js';
import { expand } from './shell-commands.js';

const cwd = newTempFolder('lockbench-test-');
afterAll(() => rmSync(cwd, { recursive: true }));
const stubs = Array.from({ length: 40 }, (_, at) => `stub${at}`);
for (const name of stubs) writeFileSync(join(cwd, name), `#!/bin/sh\necho ${name} >&3\n`, { mode: 0o755 });

const texts = ["Don't", '"', '# @', '$(@)', '`@`', '\\$(@)', ')', '<<X', '@'];
const words = [
  `"it's"`,
  `'"; @'`,
  'a#b',
  "\\'",
  '\\\n',
  '$((1<<2))',
  '"<<X"',
  '${#x}',
  '2>&1',
  '"`@`"',
  '${x:-"$(@)"}',
  "'$(@)'",
];
const { script } = fc.letrec<{ script: string; command: string }>((tie) => ({
  script: fc.array(tie('command'), { minLength: 1, maxLength: 3 }).map((all) => all.join('\n')),
  command: fc.oneof(
    { maxDepth: 2 },
    fc
      .tuple(fc.subarray(words, { maxLength: 3 }), fc.constantFrom('', " # it's \\", ' | @', ' && @', '; @'))
      .map(([some, end]) => `@ ${some.join(' ')}${end}`),
    fc
      .tuple(
        fc.constantFrom('END', 'END-NOTE', '.', 'a.b'),
        fc.constantFrom('%', "'%'", '"%"', '\\%', '-%', ' %; @'),
        fc.subarray(texts),
      )
      .map(([end, form, lines]) => [`@ <<${form.replace('%', end)}`, ...lines, end].join('\n')),
    fc
      .tuple(
        fc.constantFrom('( %\n)', '{ %\n}', '@ "$( %\n)"', 'x=$( %\n)', 'if @; then %\nfi', 'for i in 1; do %\ndone'),
        tie('script'),
      )
      .map(([form, inner]) => form.replace('%', () => inner)),
  ),
}));

function compare(template: string): { ran: string[]; listed: string[]; isComplete: boolean } {
  let count = 0;
  const text = template.replace(/@/g, () => stubs[count++ % stubs.length]!);
  const { output } = spawnSync('/bin/sh', ['-c', text], {
    cwd,
    env: { PATH: cwd },
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  const { commands, isComplete } = readScript(text);
  const listed = commands.map((all) => expand(all.find((word) => !/^\w+=/.test(word)) ?? '', {}));
  return { ran: String(output[3]).match(/\w+/g) ?? [], listed, isComplete };
}

it('lists exactly the programs that sh starts', async () => {
  const property = fc.property(script, (text) => {
    const { ran, listed, isComplete } = compare(text);
    expect([listed.filter((name) => stubs.includes(name)).sort(), isComplete]).toEqual([ran.sort(), true]);
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});

it('misses no program after a stray character, or says that it cannot read the script', async () => {
  const stray = fc.constantFrom("'", '"', '`', '\\', '(', ')', '#', '\n', ' case a in a) @;; esac ');
  const property = fc.property(script, fc.nat(), stray, (text, number, extra) => {
    const at = number % text.length;
    const { ran, listed, isComplete } = compare(text.slice(0, at) + extra + text.slice(at));
    fc.pre(isComplete && !listed.some((name) => name.includes('…')));
    expect(listed).toEqual(expect.arrayContaining(ran));
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});
