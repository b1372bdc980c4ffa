/** Shows how two states of a key differ. Every difference in the console is one of these. */
import { attributeLines, changedAttributes, type ShownState } from './key-state.ts';
import { type DifferenceOptions, LineDifference } from './line-difference.tsx';

/** A state is undefined where the key does not exist. */
export interface States {
  readonly from: ShownState | undefined;
  readonly to: ShownState | undefined;
}

export function StateDifference({ from, to, ...options }: States & DifferenceOptions) {
  const changed = changedAttributes(from, to);
  if (changed.length === 0) return <p class="faint">No differences.</p>;
  const [fromText, toText] = [from?.text ?? '', to?.text ?? ''];
  const [fromLines, toLines] = [attributeLines(from, changed), attributeLines(to, changed)];
  return (
    <>
      {changed.includes('value') && fromText !== toText && (
        <LineDifference from={fromText} to={toText} {...options} />
      )}
      {changed.includes('value') && fromText === toText && (
        <p class="faint">
          {from && to ? 'The values differ only in white space.' : 'The value is empty.'}
        </p>
      )}
      {fromLines !== toLines && (
        <LineDifference from={fromLines} to={toLines} diffLines={options.diffLines} />
      )}
      {changed.includes('expiry') && fromLines === toLines && (
        <p class="faint">The expiries differ by less than a second.</p>
      )}
    </>
  );
}
