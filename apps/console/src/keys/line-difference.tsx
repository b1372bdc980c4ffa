/** Shows a line-by-line diff of two texts. */
import type * as diff from 'diff';
import { useMemo } from 'preact/hooks';

const DIFF_MS_MAX = 500;

export interface DifferenceOptions {
  /** The caller supplies this function, because it is not part of the page's own script. */
  readonly diffLines: typeof diff.diffLines;
  /** Leaves out the unchanged lines around a change, so that more changes are in view. */
  readonly isCompact?: boolean | undefined;
}

interface LineDifferenceProps extends DifferenceOptions {
  readonly from: string;
  readonly to: string;
}

/** The number of unchanged lines shown around a change. */
const CONTEXT = 3;

export function LineDifference({ from, to, diffLines, isCompact }: LineDifferenceProps) {
  const changes = useMemo(
    () => diffLines(...withFinalNewlines(from, to), { timeout: DIFF_MS_MAX }),
    [from, to],
  );
  if (changes === undefined)
    return <p class="faint">These values differ too much to be compared.</p>;
  const contextLines = isCompact ? 0 : CONTEXT;
  const placeCount = changes.filter((it, at) => isChange(it) && !isChange(changes[at - 1])).length;
  return (
    <>
      {isCompact && placeCount > 1 && <p>Changed in {placeCount} places:</p>}
      <pre class="difference" tabIndex={0}>
        {changes.map(({ added, removed, value }, index) => {
          if (added) return <ins>{signedLines('+', value).join('\n')}</ins>;
          if (removed) return <del>{signedLines('−', value).join('\n')}</del>;
          const context = collapseUnchanged(
            signedLines(' ', value),
            index > 0 ? contextLines : 0,
            index < changes.length - 1 ? contextLines : 0,
          );
          return <span>{context.join('\n')}</span>;
        })}
      </pre>
    </>
  );
}

const isChange = (lines?: diff.Change): boolean => Boolean(lines?.added || lines?.removed);

/**
 * Ends both texts with a newline, so that appending a line does not mark the previous line as
 * changed. If only one text lacks the final newline, both get one more, so that this difference
 * still shows.
 */
function withFinalNewlines(from: string, to: string): [string, string] {
  const haveFinalNewlines = [from, to].every((text) => text === '' || text.endsWith('\n'));
  return haveFinalNewlines ? [from, to] : [from && `${from}\n`, to && `${to}\n`];
}

/** Splits a text that ends with a newline into lines, and puts `sign` before each. */
function signedLines(sign: string, text: string): string[] {
  return text
    .slice(0, -1)
    .split('\n')
    .map((line) => `${sign} ${line}`);
}

/** Keeps `head` lines at the start, and `tail` lines at the end. */
function collapseUnchanged(lines: string[], head: number, tail: number): string[] {
  const hidden = lines.length - head - tail;
  return hidden < 2 ? lines : lines.toSpliced(head, hidden, `⋯ ${hidden} unchanged lines`);
}
