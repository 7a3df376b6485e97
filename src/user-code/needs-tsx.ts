/** Recognises TypeScript that is valid, but needs more than the type stripping of Node.js. */
import { spawnSync } from 'node:child_process';
import { basename, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isTypeScript, resolveImport, tsconfigOf } from './project-compiler.js';
import type { latestImport } from './resolve-hook.js';
import { loadersFor } from './typescript.js';

const pathOf = (url: string): string => (url.startsWith('file:') ? fileURLToPath(url) : url);
const runNode = (args: string[], input = ''): Record<'stdout' | 'stderr', string> =>
  spawnSync(process.execPath, args, { encoding: 'utf8', env: {}, input });

/** Returns the code without its types. Uses another process, because Node.js prints a warning about this function. */
const stripped = (path: string): string =>
  runNode(['--print', 'require("module").stripTypeScriptTypes(fs.readFileSync(process.argv[1], "utf8"))', path]).stdout;

/** Returns why Node.js has failed to load code that tsx understands. Null if the code itself is wrong. */
export async function whyNeedsTsx(file: string, error: unknown, failed: typeof latestImport): Promise<string | null> {
  if ((await loadersFor(file)).length > 1) return null;
  const { code = '', message, stack = '' } = error as NodeJS.ErrnoException;
  // tsx reads the tsconfig.json of the current folder.
  const tsconfig = tsconfigOf(process.cwd());
  if (/MODULE_NOT_FOUND|DIR_IMPORT/.test(code)) {
    const meant = resolveImport(tsconfig, failed.name, pathOf(failed.parentUrl));
    return meant === undefined ? null : `Node does not resolve '${failed.name}' to ${relative('', meant)}`;
  }
  const [, name] = /(?:export named|Named export) '(.*?)'/.exec(message) ?? [];
  // For a missing export, and in CommonJS, the first line of the stack names the file.
  const path = pathOf(/^((?:file:|\/).*):\d+\n/.exec(stack)?.[1] ?? failed.url);
  if (!isTypeScript(path)) return null;
  if (/^(Cannot use import statement|Unexpected token 'export')/.test(message))
    return `Node loads ${basename(path)} as CommonJS, which has no import or export`;
  if (name === undefined) return decoratorIn(path);
  const keepsImports = tsconfig?.config.compilerOptions?.verbatimModuleSyntax === true;
  return keepsImports ? null : typeImportIn(path, name);
}

function decoratorIn(path: string): string | null {
  const { stderr } = runNode(['--input-type=module', '--check'], stripped(path));
  const [, line, text = '', indent = ''] = /:(\d+)\n(.*)\n(\s*)\^/.exec(stderr) ?? [];
  return text[indent.length] === '@' ? `Node cannot run the decorator at ${basename(path)}:${line}` : null;
}

/** Applies the rule of tsx, which drops an imported name that no code uses once the types are removed. */
function typeImportIn(path: string, name: string): string | null {
  const source = stripped(path);
  const imports = new RegExp(String.raw`\bimport\b[^;'"]*\b${RegExp.escape(name)}\b(?:\s+as\s+(\w+))?[^;'"]*`);
  const [statement, local = name] = imports.exec(source) ?? [];
  if (statement === undefined) return null;
  const words = source.replace(statement, '').split(/[^\w$]+/);
  return words.includes(local)
    ? null
    : `${basename(path)} does not use ${name} as a value, so Node needs "import type" for it`;
}
