/**
 * Follows the source map of a compiled file. Node's own support is not used for this, because it reads the maps of all
 * packages while an app loads.
 */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

const maps = new Map<string, { readonly map: SourceMap; readonly base: URL } | null>();

function readMap(file: string): ReturnType<typeof maps.get> {
  try {
    const [, link] = /^\/\/# sourceMappingURL=(\S+)\s*(?![^])/m.exec(readFileSync(file, 'utf8')) ?? [];
    if (link === undefined) return null;
    const isInline = link.startsWith('data:');
    const url = isInline ? pathToFileURL(file) : new URL(link, pathToFileURL(file));
    const text = isInline ? Buffer.from(link.split(',')[1]!, 'base64').toString() : readFileSync(url, 'utf8');
    const payload = JSON.parse(text) as SourceMapPayload;
    return { map: new SourceMap(payload), base: new URL((payload.sourceRoot || '.').replace(/\/?$/, '/'), url) };
  } catch {
    // Without a readable map, the lines of the compiled file are shown.
    return null;
  }
}

/** Returns the source file and line of a position. Lines and columns count from 1. */
export function originalPlace(file: string, line: number, column: number): { file: string; line: number } {
  if (!maps.has(file)) maps.set(file, readMap(file) ?? null);
  const found = maps.get(file);
  const entry = found?.map.findEntry(line - 1, column - 1);
  if (entry === undefined || !('originalSource' in entry) || entry.generatedLine !== line - 1) return { file, line };
  const source = new URL(entry.originalSource.replace(/[#?%]/g, encodeURIComponent), found!.base);
  return { file: source.protocol === 'file:' ? fileURLToPath(source) : source.pathname, line: entry.originalLine + 1 };
}
