/** A value that cannot be read. The parser adds its line to the message. */
export class BadCell extends Error {
  /**
   * @param row The index among the data rows.
   * @param problem Continues a sentence that begins with the value.
   */
  constructor(
    readonly row: number,
    value: string,
    problem: string,
  ) {
    super(`${quoted(value)} ${problem}`);
  }
}

const mostShownCharacters = 60;

export const quoted = (text: string): string =>
  JSON.stringify(text.length > mostShownCharacters ? `${text.slice(0, mostShownCharacters)}…` : text);
