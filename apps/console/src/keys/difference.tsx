/** Two texts, line by line. */
import { diffLines } from 'diff';
import { useMemo } from 'preact/hooks';

const DIFF_MS_MAX = 500;

/** A text is undefined if the value is none. */
export function Difference({ from, to }: { from: string | undefined; to: string | undefined }) {
  const changes = useMemo(
    () =>
      from === undefined || to === undefined
        ? undefined
        : diffLines(from, to, { timeout: DIFF_MS_MAX }),
    [from, to],
  );
  if (changes === undefined) return <p class="faint">They cannot be compared as text.</p>;
  if (from === to) return <p class="faint">Their values are the same.</p>;
  return (
    <pre class="difference" tabIndex={0}>
      {changes.map(({ added, removed, value }) => {
        const [Lines, sign] = added
          ? (['ins', '+'] as const)
          : removed
            ? (['del', '−'] as const)
            : (['span', ' '] as const);
        return (
          <Lines>{`${sign} ${value.replace(/\n$/, '').replaceAll('\n', `\n${sign} `)}`}</Lines>
        );
      })}
    </pre>
  );
}
