import { expect, it } from 'vitest';
import { blockedTexts, forgetBlocked, noteBlocked } from './warnings.js';

it('names ten files and counts the others, and names a file again in the next report', () => {
  for (const target of 'lkjihgfedcbaa') noteBlocked({ action: 'change', target, place: 'jobs.js:7' });
  noteBlocked({ action: 'connect', target: 'a', place: null });
  expect(blockedTexts()).toEqual([
    expect.stringContaining('overwrite a, b, c, d, e, f, g, h, i, j and 2 more (jobs.js:7). '),
    'lockbench blocked a background connection to a. Nothing was sent there',
  ]);
  forgetBlocked();
  expect(blockedTexts()).toEqual([]);
  noteBlocked({ action: 'change', target: 'a', place: null });
  expect(blockedTexts()).toEqual([expect.stringContaining('overwrite a. ')]);
  forgetBlocked();
});
