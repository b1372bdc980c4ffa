/** Selects the time range of plots: a rolling period that ends now, or fixed start and end times. */
import { Field, Form, ErrorNotice, Select } from '../parts/controls.tsx';
import { formatTime } from '../parts/format.ts';
import { PERIODS, rangeOf, spanOf, type TimeRange } from './time-range.ts';

interface RangePickerProps {
  readonly range: TimeRange;
  /** The longest period to offer. */
  readonly secondsMax?: number;
  readonly onRange: (range: TimeRange) => void;
}

const toLocal = (text: string): string => formatTime(text)?.replace(' ', 'T') ?? '';
/**
 * Converts a field's local time to UTC. Empty or invalid text is returned unchanged, because
 * `toJSON` gives null for it.
 */
const toUtc = (text = ''): string => new Date(text).toJSON() ?? text;

export function RangePicker({ range, secondsMax = Infinity, onRange }: RangePickerProps) {
  const span = spanOf(range);
  // An empty `until` means now, and an empty `from` means one period before the end.
  const isFixed = range.from !== '' || range.until !== '';
  const periods = [...PERIODS]
    .filter(([, seconds]) => seconds <= secondsMax)
    .map(([name]) => [name, `last ${name}`] as const);
  /**
   * Pins the range to fixed times, shifted back (-1) or forward (1) by its own length, or not
   * shifted (0).
   */
  const move = (direction: -1 | 0 | 1): void => {
    const currentSpan = spanOf(range);
    if (currentSpan instanceof Error) return;
    const [from, until] = currentSpan;
    const shift = direction * (until - from);
    onRange(rangeOf([from + shift, until + shift]));
  };
  // The `key` includes the time, so that a new range recreates the field with its new
  // `defaultValue`.
  const timeField = (label: string, name: 'from' | 'until') => (
    <Field
      key={name + range[name]}
      label={label}
      name={name}
      type="datetime-local"
      step={1}
      defaultValue={toLocal(range[name])}
    />
  );
  return (
    <>
      <Form
        onSubmit={({ from, until }) =>
          onRange({ period: range.period, from: toUtc(from), until: toUtc(until) })
        }
      >
        <Select
          label="Period"
          name="period"
          chosen={isFixed ? 'custom' : range.period}
          choices={[...periods, ['custom', 'custom']]}
          onChoice={(period) =>
            period === 'custom' ? move(0) : onRange({ period, from: '', until: '' })
          }
        />
        {isFixed && timeField('From', 'from')}
        {isFixed && timeField('Until', 'until')}
        <span class="row">
          {isFixed && <button>Apply</button>}
          <button type="button" onClick={() => move(-1)}>
            Earlier
          </button>
          <button type="button" disabled={range.until === ''} onClick={() => move(1)}>
            Later
          </button>
        </span>
      </Form>
      {span instanceof Error && <ErrorNotice of={span} />}
    </>
  );
}
