/** Prints the result as JSON. The format is public and described in `results/schema/`. */
import { assessmentOf } from './shared/assessment.js';
import { visible } from '../base/terminal-text.js';
import type { Reporter } from './shared/page.js';

export default {
  name: 'json',
  help: 'the complete result as JSON, for other programs',
  render(page) {
    const { document } = page;
    // In a report of several runs, each document has its own assessment.
    const printed = Array.isArray(document) ? document : { ...(document as object), assessment: assessmentOf(page) };
    return `${visible(JSON.stringify(printed, null, 2))}\n`;
  },
} satisfies Reporter;
