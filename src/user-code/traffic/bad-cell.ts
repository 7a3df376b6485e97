import { renderer } from '../../base/outside-data.js';
import { numbered } from '../../base/placeholders.js';
import { shortened } from '../../base/words.js';

/** A value that cannot be read. The parser adds its line to the message. */
export class BadCell extends Error {
  /**
   * @param row The index among the data rows.
   * @param value Null if the problem is one of the whole row, which is not quoted because any cell may be secret.
   * @param problem Continues a sentence that begins with the value.
   */
  constructor(
    readonly row: number,
    value: string | null,
    problem: string,
  ) {
    super(`${value === null ? 'the row' : quoted(value)} ${problem}`);
  }
}

/** A refusal with its own advice. */
export class TrafficRefusal extends Error {
  constructor(
    message: string,
    readonly hint: string,
  ) {
    super(message);
  }
}

/** Times that a lock has already put in order. Their replay would show almost no waiting. */
export class MissingWaits extends TrafficRefusal {
  constructor(reason: string) {
    super(
      `${reason}, so the replay needs the waits`,
      [
        'Let the service log how long it waited for the lock, at each release: log.info({ key, waitMs, heldMs })',
        'Then pass --columns released=time,key=key,wait=waitMs,duration=heldMs',
        'If the times really are those of the requests, say so with --columns requested=…',
      ].join('\n'),
    );
  }
}

/** A number without a unit, which `--columns` can add. */
export class MissingUnit extends BadCell {}

const mostShownCharacters = 60;

/** Quotes cells of a log for one message, without what may be secret. */
export function quotedCells(cells: readonly string[]): readonly string[] {
  const render = renderer();
  return numbered(cells.map((cell) => JSON.stringify(shortened(render('sample', cell), mostShownCharacters))));
}

export const quoted = (cell: string): string => quotedCells([cell])[0];

/** Quotes the name of a column, which the user must be able to copy. */
export const quotedName = (name: string): string => JSON.stringify(name.slice(0, 200));
