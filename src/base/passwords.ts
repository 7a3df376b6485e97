/**
 * Masks secrets in text that lockbench did not write, such as a server's reply or the output of a user's lock. Every
 * password that lockbench reads or generates is collected here. All functions take time in proportion to the text.
 */
import { secretsIn, shortestSecret } from './secret-variables.js';
import { spellingsOf } from './spellings.js';

const mask = '***';

/** Passes the known passwords to a child process on this machine. Programs that the child starts do not get it. */
const passwordsVariable = 'LOCKBENCH_KNOWN_PASSWORDS';

const inherited = JSON.parse(process.env[passwordsVariable] ?? '[[], []]') as [string[], string[]];
delete process.env[passwordsVariable];
const passwords = new Set(inherited[0]);
/** Values that may be private, but can also be an ordinary part of a command, such as the name of a table. */
const settings = new Set(inherited[1]);

/** Makes `hideSecrets` mask a password from now on, in this thread and in the processes that it starts. */
export function rememberPassword(password: string | undefined): void {
  if (password !== undefined && password !== '') passwords.add(password);
}

/** Like `rememberPassword`, but leaves the value readable in the commands of a lock. */
export const rememberSetting = (value: string): void => void settings.add(value);

/** Returns the variable that tells a child process or a thread what to mask. */
export const secretsForChild = (): NodeJS.ProcessEnv => ({
  [passwordsVariable]: JSON.stringify([[...passwords], [...settings]]),
});

/** Matches the part of an address before its password, as in `postgres://user:`. The scheme can be missing. */
const userAtStart = /(?:^|\/\/)[^\s/:@]*:(?!\/\/)/;
const userAfterScheme = /\/\/[^\s/:@]*:(?!\/\/)/;

/** Replaces passwords in addresses by `***`. */
export function hidePasswords(text: string): string {
  if (!text.includes('@')) return text;
  return text.replace(/\S+/g, (word, offset: number) => {
    // A password can contain an @ itself, so it ends at the last one.
    const end = word.lastIndexOf('@');
    const user = end < 0 ? null : (offset === 0 ? userAtStart : userAfterScheme).exec(word);
    if (user === null) return word;
    const start = user.index + user[0].length;
    return start < end ? `${word.slice(0, start)}${mask}${word.slice(end)}` : word;
  });
}

/** Matches a password after its name, as in `password=x`, `"password":"x"` or `password: 'x'`. The value `...` is a placeholder. */
const namedPassword =
  /(\b(?:\w*pass(?:word|wd)|pass|pwd|\w*secret)\\?["']?\s*(?:=\s*|:\s*(?=\\?["'])))(?:(\\?["']).*?\2|(?!\.\.\.(?![^\s,]))[^\s&;,)]+)/gi;
/** Matches `password: x`. The name `pass` does not count here, because it also ends ordinary sentences. */
const unquotedPassword = /(\b(?:\w*pass(?:word|wd)|pwd|\w*secret)["']?:[ \t]*)(?!\\?["'])[^\s,;)}]+/gi;
/** Matches a password such as `postgres`, which is also a part of options and addresses. */
const plainWord = /^[a-z]{1,9}$/;
/** The start of a secret is masked if it has this many characters, because Redis cuts the arguments that it quotes. */
const shortestPrefix = 16;

/** Caches the spellings of each secret, because a lock can log thousands of lines per second. */
const spellings = new Map<string, readonly string[]>();

/** Returns every spelling of every secret. The longest comes first, because one secret can contain another. */
function allSpellings(env: NodeJS.ProcessEnv, more: Iterable<string> = settings): readonly string[] {
  const all = [...passwords, ...more, ...secretsIn(env)].flatMap((secret) =>
    spellings.getOrInsertComputed(secret, spellingsOf),
  );
  return [...new Set(all)].sort((a, b) => b.length - a.length);
}

/** Masks a password where it stands alone, but not inside a word, an option or the scheme of a URL. */
function hideWord(text: string, password: string): string {
  return text.replace(new RegExp(`(?<![\\w-])${RegExp.escape(password)}(?![\\w-]|://)`, 'g'), mask);
}

const isWord = (secret: string): boolean => secret.length < shortestSecret || plainWord.test(secret);

/** Returns where a text has a secret, or the start of a long one whose end was cut off. */
function* placesOf(secret: string, text: string): Generator<readonly [start: number, end: number]> {
  const prefix = secret.slice(0, shortestPrefix);
  for (let at = text.indexOf(prefix); at >= 0; at = text.indexOf(prefix, at + 1)) {
    let length = prefix.length;
    while (length < secret.length && text[at + length] === secret[length]) length += 1;
    yield [at, at + length];
  }
}

/** Finds all secrets before it masks one, because the mask of one would hide another that overlaps it. */
function hidePlaces(text: string, secrets: readonly string[]): string {
  const places = secrets.flatMap((secret) => [...placesOf(secret, text)]).sort(([one], [other]) => one - other);
  let masked = '';
  let done = 0;
  for (const [start, end] of places) {
    if (start >= done) masked += `${text.slice(done, start)}${mask}`;
    done = Math.max(done, end);
  }
  return masked + text.slice(done);
}

/**
 * Masks the known passwords, the values of secret environment variables, passwords in URLs, and pairs such as
 * `password=x`. Call it before cutting a text, because the cut could leave a part of a secret that is not recognised.
 */
export function hideSecrets(text: string, env: NodeJS.ProcessEnv = process.env): string {
  return hideAll(text, allSpellings(env));
}

/** Returns a faster `hideSecrets` for many texts, which knows only the secrets that exist at its first call. */
export function secretMasker(of: 'errors' | 'commands'): (text: string) => string {
  let secrets: readonly string[] | undefined;
  return (text) => hideAll(text, (secrets ??= allSpellings(process.env, of === 'errors' ? settings : [])));
}

function hideAll(text: string, secrets: readonly string[]): string {
  const { words = [], others = [] } = Object.groupBy(secrets, (secret) => (isWord(secret) ? 'words' : 'others'));
  const masked = words.reduce(hideWord, hidePlaces(text, others));
  return hidePasswords(masked).replace(namedPassword, `$1$2${mask}$2`).replace(unquotedPassword, `$1${mask}`);
}

const secretField =
  /pass(word|wd)|[-_ ]pass$|pwd|secret|token|auth(orization)?(.?header)?$|(api|access|private).?key|cookie|credential|session/i;

/** Masks the value of a field whose name suggests a secret, such as `apiKey`. Keeps `true`, `false` and `null`. */
export function maskIfSecret(name: string, json: string): string {
  return secretField.test(name) && !['true', 'false', 'null'].includes(json) ? mask : json;
}

/** Returns the index from which the rest of a chunk could belong to a password that continues in the next chunk. */
function startOfOpenPassword(text: string, secrets: readonly string[]): number {
  let start = text.length;
  for (const password of secrets)
    for (let at = Math.max(0, text.length - password.length + 1); at < start; at += 1)
      if (password.startsWith(text.slice(at))) start = at;
  // The end of a complete password can look like the start of the next one.
  for (const password of secrets) {
    const at = text.lastIndexOf(password, start - 1);
    if (at >= 0 && at < start && at + password.length > start) start = at;
  }
  return start;
}

/**
 * Returns a function that masks the chunks of one output stream. A chunk can end inside a password, so the function
 * holds back such an end until the next chunk.
 */
export function streamMasker(): (chunk: string) => string {
  let heldBack = '';
  return (chunk) => {
    const text = heldBack + chunk;
    const secrets = allSpellings(process.env);
    const end = startOfOpenPassword(text, secrets);
    heldBack = text.slice(end);
    return hideAll(text.slice(0, end), secrets);
  };
}
