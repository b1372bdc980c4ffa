/**
 * Lists the time series of a namespace, and plots the chosen one. The URL holds the series name and
 * the time range.
 */
import type { KvClient, SeriesReadOptions } from '@kvstore/client';
import { Field, Form, ErrorNotice, Select } from './parts/controls.tsx';
import { formatTime } from './parts/format.ts';
import { useLoaded } from './parts/hooks.ts';
import { type Fields, fieldsOf, viewLink } from './parts/links.ts';
import { defaultKeyRange } from './permissions.ts';
import { Plot } from './plots/plot.tsx';
import { RangePicker } from './plots/range-picker.tsx';
import { LAST_HOUR, rangeOf, spanOf, bucketSecondsOf, type TimeRange } from './plots/time-range.ts';
import type { ViewProps } from './session.ts';

const POLL_MS = 5_000;
const AGGREGATES = ['avg', 'min', 'max', 'sum', 'count', 'first', 'last'];
/**
 * A series is stored in keys that begin with `NAME/@samples/`, so a listing with this delimiter
 * yields one prefix per series.
 */
const SAMPLES_DELIMITER = '/@samples/';

type PlotSettings = TimeRange & Readonly<Record<'namespace' | 'name' | 'aggregate', string>>;

export function SeriesView({ session: { kv, access }, query }: ViewProps) {
  // The first namespace and the shortest prefix that the user's permissions allow listing.
  const listableKeys = defaultKeyRange(access);
  const shown: PlotSettings = fieldsOf(query, {
    namespace: listableKeys.namespace,
    name: '',
    aggregate: 'avg',
    ...LAST_HOUR,
  });
  const { namespace, name } = shown;
  // Look for series names in only one page of the listing, because a namespace may have millions of
  // other keys.
  const request = {
    namespace,
    prefix: listableKeys.prefix,
    delimiter: SAMPLES_DELIMITER,
    keys_only: true,
    limit: 1_000,
  };
  const listed = useLoaded(() => kv.call('List', request), [kv, namespace]);
  const names =
    listed.value?.prefixes?.map((each) => each.slice(0, -SAMPLES_DELIMITER.length)) ?? [];
  const link = (fields: Fields): string => viewLink('#series', { ...shown, ...fields });
  const show = (fields: Fields): void => {
    location.hash = link(fields);
  };
  return (
    <section>
      <Form key={`form ${query}`} onSubmit={show}>
        <Field label="Namespace" name="namespace" defaultValue={namespace} />
        <Field
          label="Name"
          name="name"
          defaultValue={name}
          choices={names}
          placeholder="series name"
        />
        <Select
          label="Aggregate"
          name="aggregate"
          chosen={shown.aggregate}
          choices={AGGREGATES.map((each) => [each, each])}
        />
        <button class="primary">Plot</button>
      </Form>
      {name !== '' && (
        <>
          <RangePicker range={shown} onRange={show} />
          <SeriesPlot key={query} kv={kv} shown={shown} onRange={show} />
        </>
      )}
      <h2>Series in {namespace}</h2>
      <p class="row">
        {names.map((each) => (
          <a class="key" href={link({ name: each })}>
            {each}
          </a>
        ))}
      </p>
      <ErrorNotice of={listed.error} />
      {listed.value?.next_cursor && <p class="faint">There may be more: enter a name.</p>}
      {listed.value && !listed.value.next_cursor && names.length === 0 && (
        <p class="faint">
          No series yet. <code>kvstore series append NAME VALUE</code> creates one.
        </p>
      )}
    </section>
  );
}

interface SeriesPlotProps {
  readonly kv: KvClient;
  readonly shown: PlotSettings;
  readonly onRange: (range: TimeRange) => void;
}

/** Loads and plots the series. */
function SeriesPlot({ kv, shown, onRange }: SeriesPlotProps) {
  // An empty `until` means that the range ends now, so poll for new samples.
  const everyMs = shown.until === '' ? POLL_MS : undefined;
  const { value, error } = useLoaded(() => load(kv, shown), [kv], everyMs);
  if (value === undefined) return <ErrorNotice of={error} />;
  // `data` is the pair [times, values]. These times, `span` and `step` are in seconds, but
  // `latest.time` is in milliseconds.
  const { data, span, step, latest } = value;
  // Moves the range so that it ends a second after `lastMs`, and so includes that sample.
  const showUntil = (lastMs: number): void =>
    onRange({ period: shown.period, from: '', until: new Date(lastMs + 1_000).toISOString() });
  return (
    <>
      <ErrorNotice of={error} />
      {data[0].length === 0 ? (
        <p>The series has no samples in this time range.</p>
      ) : (
        <Plot
          key={step}
          title={shown.name}
          lines={[{ label: `${shown.aggregate} of ${step} s`, colour: '#2f81f7' }]}
          data={data}
          span={span}
          onZoom={(chosen) => onRange(rangeOf(chosen))}
          isUserSeries
        />
      )}
      {latest && (
        <p>
          The latest sample is <b>{latest.value}</b>, at {formatTime(new Date(latest.time))}.{' '}
          {data[0].length === 0 && <button onClick={() => showUntil(latest.time)}>Go there</button>}
        </p>
      )}
    </>
  );
}

/**
 * Reads the whole buckets that cover the range. Returns undefined for an invalid range, which the
 * range picker reports.
 */
async function load(kv: KvClient, shown: PlotSettings) {
  const requested = spanOf(shown);
  if (requested instanceof Error) return undefined;
  const step = bucketSecondsOf(requested);
  const from = Math.floor(requested[0] / step) * step;
  const until = Math.ceil(requested[1] / step) * step;
  const series = kv.namespace(shown.namespace).series(shown.name);
  const options = {
    from: from * 1_000,
    to: until * 1_000,
    step: `${step}s`,
    aggregate: shown.aggregate,
  };
  const times: number[] = [];
  const values: number[] = [];
  for await (const bucket of series.read(options as SeriesReadOptions)) {
    times.push(bucket.time / 1_000);
    values.push(bucket.value);
  }
  const latest = await series.latest();
  return { data: [times, values], span: [from, until], step, latest } as const;
}
