/** The options that users of k6, oha, autocannon, hyperfine and memtier try first. */
import { commandLine } from '../base/command-line.js';
import { inWords } from '../base/words.js';
import { percentileNames } from '../contract/latency.js';
import { unusedPath } from './report-files.js';

const aliases = new Map(
  Object.entries({ '-c': '--clients', '-d': '--duration', '-n': '--operations', '--threads': '--workers' }),
);

/** Replaces each alias by its option. A value may follow directly, as in `-c50` and `-d=10s`. */
export function withoutAliases(words: readonly string[]): string[] {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const replaced = words.slice(0, end).flatMap((word) => {
    if (word === '--json') return ['--format', 'json'];
    const [, alias = '', value] = /^(-[cdn]|--threads)(?:(?:=|(?=\d))(.*))?$/.exec(word) ?? [];
    return aliases.has(alias) ? aliases.get(alias)! + (value === undefined ? '' : `=${value}`) : word;
  });
  return [...replaced, ...words.slice(end)];
}

/** Repeats an address only if it can have no password. */
function addressHint(address: string): string {
  const option = address.startsWith('postgres') ? '--postgres' : '--redis';
  const lock = option === '--redis' ? 'single' : 'postgres';
  return `To use your own server: ${commandLine(`--strategy ${lock} ${option} ${/^[\w:/.,-]+$/.test(address) ? address : 'ADDRESS'}`)}`;
}

const meanings: readonly (readonly [names: RegExp, option: string, valueOf?: (given: string) => string])[] = [
  [/^(vus|u|concurrency|connections|users)$/, 'clients'],
  [/^(z|test-time|time)$/, 'duration', (given) => given.replace(/^\d+$/, '$&s')],
  [/^(rps|qps|q|R|overall-?[rR]ate)$/, 'rate'],
  [/^(iterations|i|requests|amount|a)$/, 'operations'],
  [/^(runs|run-count)$/, 'repeat'],
  [/^(t|w)$/, 'workers'],
  [/^(reporter|output-format)$/, 'format'],
  [/^(export-\w+|summary-export|json-out-file|output|o)$/, 'report', (given) => given && unusedPath(given)],
];

/** Returns the way to do in lockbench what an option of another tool does. Null if the name is not known. */
export function optionHint(name: string, args: Readonly<Record<string, unknown>>): string | null {
  const text = (key: string): string => (typeof args[key] === 'string' ? args[key] : '');
  if (/^ur[il]$/.test(name)) return addressHint(text(name));
  if (/^(host|port|p)$/.test(name))
    return addressHint(`${text('host') || 'localhost'}:${text('port') || text('p') || 6379}`);
  if (/percentiles|summary-trend-stats/.test(name))
    return `--format json always has ${inWords(percentileNames)}, and --format hgrm has every percentile.`;
  const [, option, valueOf = String] = meanings.find(([names]) => names.test(name)) ?? [];
  return option === undefined ? null : `Did you mean ${`--${option} ${valueOf(text(name))}`.trim()}?`;
}

/** Returns a hint for a word in place of a command. Null unless it is an address. */
export function wordHint(word: string): string | null {
  return /:\/\/|:\d+$/.test(word) && !word.startsWith('exec:') ? addressHint(word) : null;
}
