/** Prints the result as JSON. The format is public and described in `results/schema/`. */
import { visible } from '../base/terminal-text.js';
import type { Reporter } from './shared/page.js';

export default {
  name: 'json',
  help: 'the complete result as JSON, for other programs',
  render: ({ document }) => `${visible(JSON.stringify(document, null, 2))}\n`,
} satisfies Reporter;
