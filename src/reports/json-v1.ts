/** Prints a run or a comparison as JSON with schema version 1, for programs that cannot read the current version. */
import type { Reporter } from './shared/page.js';

export default {
  name: 'json-v1',
  help: 'like json, but in the older format version 1, with sentences as evidence',
  render: ({ document, firstVersion }) => `${JSON.stringify(firstVersion?.() ?? document, null, 2)}\n`,
} satisfies Reporter;
