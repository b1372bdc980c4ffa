/** Shows a line-by-line diff of two texts. */
import type * as diff from 'diff';
import { useMemo } from 'preact/hooks';

const DIFF_MS_MAX = 500;
/** The number of unchanged lines shown around a change. */
const CONTEXT = 3;

/** A text is undefined if that value is not text. */
export interface Texts {
  readonly from: string | undefined;
  readonly to: string | undefined;
}

interface LineDifferenceProps extends Texts {
  /** The caller supplies this function, because it is not part of the page's own script. */
  readonly diffLines: typeof diff.diffLines;
}

export function LineDifference({ from, to, diffLines }: LineDifferenceProps) {
  const changes = useMemo(
    () =>
      from === undefined || to === undefined
        ? undefined
        : diffLines(...withFinalNewlines(from, to), { timeout: DIFF_MS_MAX }),
    [from, to],
  );
  if (changes === undefined) return <p class="faint">These values cannot be compared as text.</p>;
  if (from === to) return <p class="faint">No differences.</p>;
  return (
    <pre class="difference" tabIndex={0}>
      {changes.map(({ added, removed, value }, index) => {
        if (added) return <ins>{signedLines('+', value).join('\n')}</ins>;
        if (removed) return <del>{signedLines('−', value).join('\n')}</del>;
        const context = collapseUnchanged(
          signedLines(' ', value),
          index > 0,
          index < changes.length - 1,
        );
        return <span>{context.join('\n')}</span>;
      })}
    </pre>
  );
}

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

function collapseUnchanged(
  lines: string[],
  followsChange: boolean,
  precedesChange: boolean,
): string[] {
  const [head, tail] = [followsChange ? CONTEXT : 0, precedesChange ? CONTEXT : 0];
  const hidden = lines.length - head - tail;
  return hidden < 2 ? lines : lines.toSpliced(head, hidden, `⋯ ${hidden} unchanged lines`);
}
