/** Expands the words of a shell command. It runs nothing. */

export type Variables = Readonly<Record<string, string | undefined>>;

/** Stands for a part of a word that only the shell can compute, such as `$(pwd)`. */
export const computed = '…';

const substitution = String.raw`\$\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|\`[^\`]*\``;
const quoted = String.raw`'[^']*'|"(?:\\.|${substitution}|[^"\\])*"`;
const expansion = String.raw`${substitution}|\$\{[^}]*\}|\$(?:\w+|[@*#?$!])`;
const outsideQuotes = new RegExp(String.raw`\\.|${quoted}|${expansion}`, 'gs');
const insideQuotes = new RegExp(String.raw`\\[$"\\\`]|${expansion}`, 'gs');

/** Removes the quotes of a word, and replaces its variables by their values. */
export function expand(word: string, variables: Variables, parts = outsideQuotes): string {
  return word.replace(parts, (part) => {
    if (part.startsWith('\\')) return part.slice(1);
    if (part.startsWith("'")) return part.slice(1, -1);
    if (part.startsWith('"')) return expand(part.slice(1, -1), variables, insideQuotes);
    const [, name, fallback = ''] = /^\$\{?([A-Za-z_]\w*)(?::?[-=](.*?)|:?\?.*?)?\}?$/s.exec(part) ?? [];
    return name === undefined ? computed : variables[name] || expand(fallback, variables);
  });
}
