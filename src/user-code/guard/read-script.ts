/** Lists the commands in a shell script. It runs nothing, and ignores conditions and loops. */

export interface Script {
  /** The words of each command, still with their quotes. Commands inside `$(...)` come before their parent. */
  readonly commands: readonly (readonly string[])[];
  /** The here-documents, and the words after `<` and `>`. */
  readonly inputs: readonly string[];
  /** False if the script has something that this reader does not understand. Commands can then be missing. */
  readonly isComplete: boolean;
}

interface HereDocument {
  readonly end: string;
  readonly isQuoted: boolean;
  readonly dropsTabs: boolean;
}

const keyword = /^(if|then|elif|else|fi|while|until|do|done|esac|[!{}])$/;

class Reader {
  #at = 0;

  constructor(
    private readonly text: string,
    private readonly found: { commands: string[][]; inputs: string[]; isComplete: boolean },
  ) {}

  /** Consumes and returns the match of a sticky pattern. */
  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const [match] = pattern.exec(this.text) ?? [];
    this.#at += match?.length ?? 0;
    return match;
  }

  #require(pattern: RegExp): string {
    const match = this.#take(pattern);
    if (match === undefined) [this.found.isComplete, this.#at] = [false, this.text.length];
    return match ?? '';
  }

  /** Reads to the end of the text, or to the bracket that closes a substitution. */
  commands(isNested: boolean): void {
    const documents: HereDocument[] = [];
    for (let depth = 0; depth >= 0 || !isNested;) {
      const [name] = this.#command(documents);
      // The brackets of its patterns come without a partner.
      if (isNested && name === 'case') this.found.isComplete = false;
      // In `((1 << 2))`, bash and dash read the operator differently.
      if (/^\(\(.*<</.test(this.text.slice(this.#at, this.#at + 200))) this.found.isComplete = false;
      const operator = isNested ? this.#require(/./sy) : this.#take(/./sy);
      if (!operator) break;
      depth += Number(operator === '(') - Number(operator === ')');
      if (operator === '\n') for (const one of documents.splice(0)) this.#hereDocument(one);
    }
    if (documents.length > 0) this.found.isComplete = false;
  }

  #command(documents: HereDocument[]): readonly string[] {
    const words: string[] = [];
    for (;;) {
      this.#take(/(?:[ \t]|\\\n)*(?:#[^\n]*)?/y);
      const redirection = this.#take(/\d*(?:<<[<-]?|[<>]&|>[>|]?|<>?)(?:[ \t]|\\\n)*/y);
      const word = this.#word();
      if (redirection === undefined && word === '') break;
      if (redirection === undefined) {
        // `for x do ...` and `function f { ...` need no separator before their first command.
        if (words.length === 2 && /^(for do|function \{)$/.test(`${words[0]} ${word}`)) words.length = 0;
        if (words.length > 0 || !keyword.test(word)) words.push(word);
      } else if (/^\d*<<(?!<)/.test(redirection))
        documents.push({
          end: word.replace(/\\(.)|'(.*?)'|"(.*?)"/gs, '$1$2$3'),
          isQuoted: /['"\\]/.test(word),
          dropsTabs: redirection.includes('-'),
        });
      else this.found.inputs.push(word);
    }
    if (words.length > 0) this.found.commands.push(words);
    return words;
  }

  #word(): string {
    const from = this.#at;
    this.#until(' \t\n;&|()<>', `'"`);
    return this.text.slice(from, this.#at).replace(/\\./gs, (pair) => (pair === '\\\n' ? '' : pair));
  }

  /** Skips to one of the characters in `ends`. @param quotes The quotes that have a meaning here. */
  #until(ends: string, quotes: string): void {
    while (this.#at < this.text.length && !ends.includes(this.text[this.#at]!)) {
      const part = this.#take(/\\.|\$(?:\$|\(\(?|\{)|./sy)!;
      if (!quotes.includes(part)) this.#expansion(part, quotes);
      else if (part === '"') {
        this.#until('"', '');
        this.#require(/"/y);
      }
      // Only some shells let a backslash hide the end of `$'...'`.
      else this.#require(this.text[this.#at - 2] === '$' ? /[^']*(?<!\\)'/y : /[^']*'/y);
    }
  }

  #expansion(start: string, quotes: string): void {
    if (start === '$(') this.commands(true);
    if (start === '$((') this.#require(/(?:[^()`$]|\$(?!\()|\([^()`]*\))*\)\)/y);
    if (start === '`') {
      const inner = this.#require(/(?:\\.|[^`\\])*`/sy).slice(0, -1);
      new Reader(inner.replace(quotes.includes("'") ? /\\([$`\\])/g : /\\([$`\\"])/g, '$1'), this.found).commands(
        false,
      );
    }
    if (start !== '${') return;
    // Inside double quotes, shells disagree about a single quote here.
    this.#until(quotes.includes("'") ? '}' : "}'", quotes || '"');
    this.#require(/\}/y);
  }

  #hereDocument({ end, isQuoted, dropsTabs }: HereDocument): void {
    let body = '';
    for (;;) {
      const line = this.#require(isQuoted ? /[^\n]*\n/y : /(?:\\.|[^\n\\])*\n/sy);
      if (line === '' || (dropsTabs ? line.replace(/^\t+/, '') : line) === `${end}\n`) break;
      if (!isQuoted && line.replaceAll('\\\n', '').trim() === end) this.found.isComplete = false;
      body += line;
    }
    this.found.inputs.push(body);
    if (!isQuoted) new Reader(body, this.found).#until('', '');
  }
}

export function readScript(text: string): Script {
  const found = { commands: [], inputs: [], isComplete: true };
  new Reader(`${text}\n`, found).commands(false);
  return found;
}
