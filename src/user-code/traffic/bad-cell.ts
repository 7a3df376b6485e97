import { hideSecrets } from '../../base/passwords.js';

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

/** A number without a unit, which `--columns` can add. */
export class MissingUnit extends BadCell {}

const mostShownCharacters = 60;
/** A labelled token, a long run of letters and digits that may be one, or the name in an email address. */
const privateText =
  /(?<=bearer |basic |(?:token|api.?key)=)[^\s&]+|(?=\w*\d)(?=\w*[a-z])\w{16,}|[\w.+-]{1,64}(?=@\w)/gi;

/** Quotes a part of a log for a message, without what may be secret. */
export function quoted(text: string): string {
  const masked = hideSecrets(text).slice(0, 1000).replace(privateText, '***');
  return JSON.stringify(masked.length > mostShownCharacters ? `${masked.slice(0, mostShownCharacters)}…` : masked);
}

/** Quotes the name of a column, which the user must be able to copy. */
export const quotedName = (name: string): string => JSON.stringify(name.slice(0, 200));
