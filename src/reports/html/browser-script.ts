/** Puts the compiled files of `src/reports/player` into one script for a web page that loads nothing from the network. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

/** `name`: the file with which the script begins. All names in the files must be different. */
export function browserScript(name: 'debate' | 'stories'): string {
  const texts = new Map<string, string>();
  const add = (file: URL): void => {
    if (texts.has(file.href)) return;
    texts.set(file.href, '');
    const code = readFileSync(file, 'utf8').replace(/^\/\/# sourceMappingURL=.*$/gm, '');
    for (const [, path] of code.matchAll(/^import .* from '(\..+)';$/gm)) add(new URL(path!, file));
    texts.delete(file.href);
    // A file comes after the files that it imports.
    texts.set(file.href, code.replace(/^import .*$/gm, '').replace(/^export /gm, ''));
  };
  add(new URL(`../player/${name}.js`, import.meta.url));
  return `(() => {${[...texts.values()].join('')}})();`;
}

/** Returns a Content Security Policy that allows only these scripts. */
export function policyFor(scripts: readonly string[]): string {
  const hashes = scripts.map((script) => `'sha256-${createHash('sha256').update(script).digest('base64')}'`);
  return `default-src 'none'; style-src 'unsafe-inline'; script-src ${hashes.join(' ')}`;
}
