/** A plot of one time series. The address names it, and the time that is shown. */
import type { KvClient, SeriesReadOptions } from '@kvstore/client';
import { Plot } from './cluster/plot.tsx';
import { Field, Form, Problem, Select } from './parts/controls.tsx';
import { useLoaded } from './parts/hooks.ts';
import { firstRange } from './permissions.ts';
import type { Session } from './session.ts';

const EVERY_MS = 5_000;
/** Each with its length and its step, in seconds. */
const PERIODS: Readonly<Record<string, readonly [number, number]>> = {
  '5 minutes': [300, 1],
  hour: [3_600, 10],
  day: [86_400, 300],
  week: [7 * 86_400, 1_800],
  month: [30 * 86_400, 7_200],
  year: [365 * 86_400, 86_400],
};
const AGGREGATES = ['avg', 'min', 'max', 'sum', 'count', 'first', 'last'];
const MARK = '/@samples/';

type Shown = Readonly<Record<'namespace' | 'name' | 'period' | 'until' | 'aggregate', string>>;

export function SeriesView({
  session: { kv, standing },
  query,
}: {
  session: Session;
  query: string;
}) {
  const home = firstRange(standing);
  const shown: Shown = {
    ...{ namespace: home.namespace, name: '', period: 'hour', until: '', aggregate: 'avg' },
    ...Object.fromEntries([...new URLSearchParams(query)].filter(([, value]) => value !== '')),
  };
  const { namespace, name } = shown;
  // Only one page: a namespace may have millions of other keys.
  const request = {
    namespace,
    prefix: home.prefix,
    delimiter: MARK,
    keys_only: true,
    limit: 1_000,
  };
  const listed = useLoaded(() => kv.call('List', request), [kv, namespace]);
  const names = listed.value?.prefixes?.map((each) => each.slice(0, -MARK.length)) ?? [];
  const link = (fields: object): string =>
    `#series?${new URLSearchParams({ ...shown, ...fields }).toString()}`;
  const choices = (all: readonly string[]) => all.map((each) => [each, each] as const);
  return (
    <section key={query}>
      <Form onSubmit={(fields) => (location.hash = link(fields))}>
        <Field label="Namespace" name="namespace" defaultValue={namespace} />
        <Field label="Name" name="name" defaultValue={name} choices={names} />
        <Select
          label="Period"
          name="period"
          chosen={shown.period}
          choices={choices(Object.keys(PERIODS))}
        />
        <Field label="Until" name="until" type="datetime-local" defaultValue={shown.until} />
        <Select
          label="Aggregate"
          name="aggregate"
          chosen={shown.aggregate}
          choices={choices(AGGREGATES)}
        />
        <button>Plot</button>
      </Form>
      {name !== '' && <SeriesPlot kv={kv} shown={shown} />}
      <h2>Series in {namespace}</h2>
      <p class="row">
        {names.map((each) => (
          <a class="key" href={link({ name: each })}>
            {each}
          </a>
        ))}
      </p>
      <Problem of={listed.error} />
      {listed.value?.next_cursor && <p class="faint">There may be more: enter a name.</p>}
      {listed.value && !listed.value.next_cursor && names.length === 0 && (
        <p class="faint">
          There is none. <code>kvstore series append NAME VALUE</code> creates one.
        </p>
      )}
    </section>
  );
}

function SeriesPlot({ kv, shown }: { kv: KvClient; shown: Shown }) {
  const { value: data, error } = useLoaded(
    () => load(kv, shown),
    [kv],
    shown.until === '' ? EVERY_MS : undefined,
  );
  const label = `${shown.aggregate} of ${PERIODS[shown.period]?.[1]} s`;
  return (
    <>
      <Problem of={error} />
      {data && (
        <Plot title={shown.name} lines={[{ label, colour: '#2f81f7' }]} data={data} isOfUser />
      )}
      {data?.[0].length === 2 && <p class="faint">It has no sample in this time.</p>}
    </>
  );
}

/** With a point without a value at each end, so that the whole period is shown. */
async function load(kv: KvClient, { namespace, name, period, until, aggregate }: Shown) {
  const [length, step] = Object.hasOwn(PERIODS, period) ? (PERIODS[period] ?? []) : [];
  if (length === undefined || step === undefined)
    throw new Error(`There is no period "${period}".`);
  const to = Math.ceil((until === '' ? Date.now() : Date.parse(until)) / 1_000 / step) * step;
  const options = { from: (to - length) * 1_000, to: to * 1_000, step, aggregate };
  const [times, values] = [[to - length - step], [null] as (number | null)[]];
  for await (const { time, value } of kv
    .namespace(namespace)
    .series(name)
    .read(options as SeriesReadOptions)) {
    times.push(time / 1_000);
    values.push(value);
  }
  return [
    [...times, to],
    [...values, null],
  ] as const;
}
