/** Replaces the source text of one node of a syntax tree. */
export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** The edits must not overlap. Lines keep their numbers, for the messages of esbuild. */
export function applyEdits(source: string, edits: readonly Edit[]): string {
  let result = '';
  let position = 0;
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start)) {
    const lineBreaks = source.slice(start, end).split('\n').length - 1;
    result += source.slice(position, start) + text + '\n'.repeat(lineBreaks);
    position = end;
  }
  return result + source.slice(position);
}
