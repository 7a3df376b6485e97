/** Bundles the compiled files of `src/reports/player` into one inline script, so that the web page works offline. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

/** Concatenates a browser module and its imports. They share one scope, so their top-level names must be unique. */
export function browserScript(entry: URL): string {
  const texts = new Map<string, string>();
  const add = (file: URL): void => {
    if (texts.has(file.href)) return;
    texts.set(file.href, '');
    const code = readFileSync(file, 'utf8').replace(/^\/\/# sourceMappingURL=.*$/gm, '');
    for (const [, path] of code.matchAll(/^import .* from '(\..+)';$/gm)) add(new URL(path!, file));
    texts.delete(file.href);
    // Adds the file's code after the code of its imports, so that the imports run first.
    texts.set(file.href, code.replace(/^import .*$/gm, '').replace(/^export /gm, ''));
  };
  add(entry);
  return `(() => {${[...texts.values()].join('')}})();`;
}

/** Returns a Content Security Policy that allows only these scripts. */
export function policyFor(scripts: readonly string[]): string {
  const hashes = scripts.map((script) => `'sha256-${createHash('sha256').update(script).digest('base64')}'`);
  return `default-src 'none'; style-src 'unsafe-inline'; script-src ${hashes.join(' ')}`;
}
