/** Removes the values from SQL before a report shows it, because they can be users' data or secrets. */
import { renderer, type Meaning, type Render } from '../outside-data.js';
import { generalized } from '../placeholders.js';
import { shortened } from '../words.js';

/**
 * Matches a name, a comment or a constant. A constant or comment without an end reaches to the end of the text, because
 * PostgreSQL cuts long statements. So does a nested comment. The parser is not used: it refuses such texts, and is too
 * slow for a measured call.
 */
const token = new RegExp(
  [
    /(?<comment>--.*|\/\*(?:(?:(?!\/\*)[^])*?\*\/|[^]*))/,
    /[eE]'(?:[^'\\]+|\\[^]?|'')*(?:'|$)/,
    /(?:[bBxXnN]|[uU]&)?(?:'[^']*(?:'|$))+/,
    /(?<tag>\$(?:[\p{L}_][\p{L}\d_]*)?\$)[^]*?(?:\k<tag>|$)/u,
    /(?<name>"[^"]*"|[\p{L}_$][\p{L}\d_$]*)/u,
    /\.?\d[\w.]*(?:(?<=[eE])[+-]\d+)?/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gu',
);
const listOfValues = /\b(in) ?\( ?(?:\?|\$\d+)(?: ?, ?(?:\?|\$\d+))* ?\)/gi;
const longestShown = 100;

/** The characters on each side of a constant that can say what it means. */
const contextLength = 100;
const inAdvisoryCall = /\bpg_\w*advisory\w*\s*\((?:[^()]|\([^()]*\)|\((?=[^)]*$))*$/i;
const beforeNumber = /(\b(limit|offset|interval|pg_sleep\s*\()|(_timeout|secs)\s*(=>?|to))\s*$/i;
const afterNumber = /^(::\w+)?\s*\*\s*interval\b/i;
/** Matches a generated name, as of a savepoint. */
const withId = /\d{4}|\d\D+\d/;

/** Replaces each constant by `?` and drops the comments. Statements that differ only in their values get one text. */
export function withoutValues(sql: string): string {
  return sql
    .replace(token, (_, comment?: string, _tag?: string, name?: string) => name ?? (comment === undefined ? '?' : ' '))
    .replace(/\s+/g, ' ')
    .replace(listOfValues, '$1 (…)')
    .trim();
}

function meaningBetween(before: string, after: string): Meaning {
  if (inAdvisoryCall.test(before)) return 'name';
  return beforeNumber.test(before) || afterNumber.test(after) ? 'number' : 'value';
}

/** Renders a statement without its comments, and each of its parameters by the place where the statement uses it. */
export function renderSql(sql: string, parameters: readonly string[], render: Render) {
  const meanings = new Map<string, Meaning>();
  // Leaves out constants and comments, so that their content cannot pass for grammar.
  let [before, end] = ['', 0];
  const tokenText = (text: string, comment?: string, tag?: string, name?: string, at = 0): string => {
    before = (before + sql.slice(end, at)).slice(-contextLength);
    end = at + text.length;
    if (comment !== undefined) return ' ';
    if (name?.startsWith('"')) return `"${render('name', name.slice(1, -1))}"`;
    if (name !== undefined && !name.startsWith('$')) {
      before += name;
      return render(withId.test(name) ? 'name' : 'code', name);
    }
    const meaning = meaningBetween(before, sql.slice(end, end + contextLength));
    before += '?';
    if (name !== undefined) {
      meanings.set(name, meaning);
      return name;
    }
    const content = tag === undefined ? text.replace(/^[\w&]*'|'$/g, '') : text.replaceAll(tag, '');
    const shown = render(meaning, content);
    return content === text || generalized(shown) === '?' ? shown : `'${shown}'`;
  };
  return {
    statement: sql.replace(token, tokenText).replace(/\s+/g, ' ').trim(),
    parameters: parameters.map((value, at) => render(meanings.get(`$${at + 1}`) ?? 'value', value)),
  };
}

/** Renders and shortens a statement that stands for many of its kind. */
export function shownStatement(sql: string, length = longestShown, render = renderer()): string {
  return shortened(generalized(renderSql(sql, [], render).statement), length);
}
