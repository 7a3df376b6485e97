import { expect, it } from 'vitest';
import { linesInDiff } from './changed-lines.js';

it.each([
  ['@@ -3 +3,3 @@ f() {\n-a();\n+// why\n+b();\n+\n@@ -9,0 +12 @@\n+c();', [4, 12]],
  ['@@ -7 +6,0 @@\n-a();', [7]],
  ['@@ -7 +6,0 @@\n-// why', []],
])('the changed lines of code in %j are %j', (hunks, lines) => {
  expect(linesInDiff(`--- a/lock.mjs\n+++ b/lock.mjs\n${hunks}\n`)).toEqual(lines);
});
