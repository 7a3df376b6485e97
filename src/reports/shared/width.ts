import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);
/** Latin letters, and the signs that our reports use. Each takes one column. */
const plain = /^[ -~\u00ae-\u02ff§±·’“”–…→✓✗]*$/;

/** Returns the columns that a text takes in a terminal. Loading string-width is slow, so plain text does without it. */
export function stringWidth(text: string): number {
  return plain.test(text) ? text.length : (require('string-width') as typeof import('string-width')).default(text);
}
