import { nodesIn, parseSql, tokensOf } from '../../base/sql/parse-sql.js';

/**
 * Turns CURRENT_TIMESTAMP and similar keywords into calls of functions with the same name, so that a column of the result keeps its name.
 * @param bytes The text, with one character for each byte.
 */
export function withTimeFunctions(bytes: string): string {
  const keywords = nodesIn(parseSql(Buffer.from(bytes, 'latin1').toString())).flatMap(
    (node) => node.SQLValueFunction ?? [],
  );
  return keywords
    .sort((a, b) => b.location! - a.location!)
    .reduce((text, { op, location }) => {
      const [, name, hasPrecision] = /^SVFOP_(\w*?(?:TIME|TIMESTAMP|DATE))(_N)?$/.exec(op!) ?? [];
      return name === undefined
        ? text
        : `${text.slice(0, location)}"${name.toLowerCase()}"${hasPrecision ? '' : '()'}${text.slice(location! + name.length)}`;
    }, bytes);
}

/** Like `withTimeFunctions` for the body of a function, which can be PL/pgSQL. */
export function bodyWithTimeFunctions(bytes: string): string {
  const tokens = tokensOf(Buffer.from(bytes, 'latin1').toString());
  return tokens.reduceRight((all, { text, start, end }, at) => {
    const isName = /^(as|\.|declare|;)$/i.test(tokens[at - 1]?.text ?? '');
    if (isName || !/^((current_|local)time(stamp)?|current_date)$/i.test(text)) return all;
    return `${all.slice(0, start)}"${text.toLowerCase()}"${tokens[at + 1]?.text === '(' ? '' : '()'}${all.slice(end)}`;
  }, bytes);
}
