/**
 * Translates V8's counts of scripts into a count for each character of the sources. One source runs
 * in several forms: in bundles, compiled by swc or tsc, and with its types stripped by Node.js.
 * Counts of characters can be added up across those forms, whose statements differ.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { decodedMappings, TraceMap } from '@jridgewell/trace-mapping';

export interface Source {
  readonly path: string;
  readonly text: string;
  /** The offset of each line, and then the length of the text. */
  readonly lineStarts: readonly number[];
  /** How often the code at each offset has run. */
  readonly counts: Float64Array;
}

export function readSource(path: string): Source {
  const text = readFileSync(path, 'utf8');
  const afterBreaks = Array.from(text.matchAll(/\n/g), ({ index }) => index + 1);
  const lineStarts = [0, ...afterBreaks, text.length];
  return { path, text, lineStarts, counts: new Float64Array(text.length) };
}

export function addCounts(
  sources: readonly Source[],
  scripts: readonly Profiler.ScriptCoverage[],
): void {
  const byPath = new Map(sources.map((source) => [source.path, source]));
  for (const script of scripts) {
    const path = fileURLToPath(script.url);
    const source = byPath.get(path);
    if (source !== undefined) {
      // Node.js replaces types with spaces, so the offsets are those of the source.
      countScript(script).counts.forEach((count, offset) => add(source, offset, count));
    } else if (existsSync(`${path}.map`)) {
      for (const [original, tokens] of mapTokens(countScript(script), byPath))
        addTokens(original, tokens);
    }
  }
}

function add({ counts }: Source, offset: number, count: number): void {
  counts[offset] = (counts[offset] ?? 0) + count;
}

/** V8's ranges are nested, and the innermost one applies. */
function countScript({ url, functions }: Profiler.ScriptCoverage): Source {
  const script = readSource(fileURLToPath(url));
  const outermostFirst = functions
    .flatMap(({ ranges }) => ranges)
    .sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  for (const { count, startOffset, endOffset } of outermostFirst) {
    script.counts.fill(count, startOffset, endOffset);
  }
  return script;
}

/** The counts of the tokens that a source map names, by their offset in the source. */
type Tokens = Map<number, number>;

function mapTokens(compiled: Source, byPath: ReadonlyMap<string, Source>): Map<Source, Tokens> {
  const map = new TraceMap(readFileSync(`${compiled.path}.map`, 'utf8'));
  const sources = map.sources.map((name) =>
    byPath.get(resolve(dirname(compiled.path), name ?? '')),
  );
  const found = new Map<Source, Tokens>();
  for (const [line, segments] of decodedMappings(map).entries()) {
    for (const segment of segments) {
      if (segment.length === 1) continue;
      const [column, sourceIndex, sourceLine, sourceColumn] = segment;
      const source = sources[sourceIndex];
      if (source === undefined) continue;
      const tokens = found.get(source) ?? new Map<number, number>();
      found.set(source, tokens);
      const offset = offsetOf(source, sourceLine, sourceColumn);
      if (!tokens.has(offset))
        tokens.set(offset, compiled.counts[offsetOf(compiled, line, column)] ?? 0);
    }
  }
  return found;
}

/** The offset stays within its line, which `sourceTransform` may have made longer. */
function offsetOf({ lineStarts }: Source, line: number, column: number): number {
  return Math.min((lineStarts[line] ?? 0) + column, (lineStarts[line + 1] ?? 0) - 1);
}

/** A token's count ends with its line, so that code which the bundler has dropped gets none. */
function addTokens(source: Source, tokens: Tokens): void {
  let count = 0;
  for (let offset = 0; offset < source.text.length; offset++) {
    count = source.text[offset] === '\n' ? 0 : (tokens.get(offset) ?? count);
    add(source, offset, count);
  }
}
