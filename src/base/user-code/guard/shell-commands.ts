/** Lists the commands in a shell script, and expands their words. It runs nothing, and ignores conditions and loops. */

export type Variables = Readonly<Record<string, string | undefined>>;

/** Stands for a part of a word that only the shell can compute, such as `$(pwd)`. */
export const computed = '…';

const substitution = String.raw`\$\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|\`[^\`]*\``;
const quoted = String.raw`'[^']*'|"(?:\\.|${substitution}|[^"\\])*"`;
const tokens = new RegExp(
  String.raw`#[^\n]*|(?:\d*|&)[<>]+&?|[;&|()\n]|(?:\\.|${quoted}|${substitution}|[^\s;&|()<>])+`,
  'gs',
);
const hereDocument = /<<-?\s*['"]?(\w+)['"]?([^\n]*)\n.*?^\t*\1$/gms;
const keyword = /^(if|then|elif|else|fi|while|until|do|done|esac|[!{}])$/;

/** Returns the words of each command, still with their quotes. Commands inside `$(...)` come before their parent. */
export function commandsOf(script: string): readonly (readonly string[])[] {
  const commands: (readonly string[])[] = [];
  let words: string[] = [];
  let isFileNext = false;
  for (const [token] of `${script.replace(hereDocument, '$2').replaceAll('\\\n', '')}\n`.matchAll(tokens)) {
    if (token.startsWith('#')) continue;
    if (/^[;&|()\n]$/.test(token)) {
      if (words.length > 0) commands.push(words);
      [words, isFileNext] = [[], false];
    } else if (/^(\d*|&)[<>]/.test(token)) isFileNext = true;
    else {
      for (const [inner] of /^'[^']*'$/.test(token) ? [] : token.matchAll(new RegExp(substitution, 'g')))
        if (!inner.startsWith('$((')) commands.push(...commandsOf(inner.slice(inner.startsWith('$') ? 2 : 1, -1)));
      if (!isFileNext && !(words.length === 0 && keyword.test(token))) words.push(token);
      isFileNext = false;
    }
  }
  return commands;
}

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
