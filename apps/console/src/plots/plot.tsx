/** A line chart over time. The legend shows the newest values, or the values under the pointer. */
import { useEffect, useRef } from 'preact/hooks';
import type UPlot from 'uplot';
import { ErrorNotice } from '../parts/controls.tsx';
import { formatRounded, formatTime } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';
import { loadScript } from '../parts/load-script.ts';
import type { Span } from './time-range.ts';

interface PlotProps {
  readonly title: string;
  readonly lines: readonly { readonly label: string; readonly colour: string }[];
  /** The first array holds Unix times in seconds, and each further array the values of one line. */
  readonly data: readonly (readonly (number | null)[])[];
  /**
   * True for a time series that a user has stored, and false for the cluster's own metrics. A
   * stored series may cover any period and any range of values, so it gets other axes.
   */
  readonly isUserSeries?: boolean;
  /** The time range to show. Defaults to the range of the data. */
  readonly span?: Span;
  /** Called when the user has dragged over a part of the plot. */
  readonly onZoom?: (span: Span) => void;
}

const HEIGHT = 160;
/** Half the width of a date label: the padding that keeps the last label from being cut off. */
const HALF_DATE_PIXELS = 36;
const DRAG_PIXELS_MIN = 5;
const AXIS = { stroke: '#7d8590', grid: { stroke: '#7d859030' }, ticks: { show: false } };

const clockOf = (second: number): string => new Date(second * 1_000).toLocaleTimeString('en-GB');
const dateOf = (second: number): string => formatTime(new Date(second * 1_000)) ?? '';
const formatPrecise = (value: number): string => String(Number(value.toPrecision(10)));
const formatCompact = (value: number): string =>
  value.toLocaleString('en', { notation: 'compact', maximumSignificantDigits: 6 });

/** The axes for `isUserSeries`. They replace the default axes, which show only the time of day. */
const USER_AXES: UPlot.Axis[] = [
  {
    ...AXIS,
    space: 90,
    values: (_, ticks) => ticks.map((it) => dateOf(it).split(' ').reverse().join('\n')),
  },
  { ...AXIS, size: 64, values: (_, ticks) => ticks.map(formatCompact) },
];

export function Plot({ title, lines, data, isUserSeries = false, span, onZoom }: PlotProps) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(null);
  // The chart is created once, so its callbacks read the current props from this ref.
  const latest = useRef({ span, onZoom });
  latest.current = { span, onZoom };
  const { value: Chart, error } = useLoaded(() => loadScript<typeof UPlot>('plot'), []);
  useEffect(() => {
    if (Chart === undefined) return undefined;
    const element = container.current as HTMLDivElement;
    const size = () => ({ width: element.clientWidth, height: isUserSeries ? 2 * HEIGHT : HEIGHT });
    const zoom = (chart: UPlot): void => {
      const { left, width } = chart.select;
      // Clear the selection. `false` keeps uPlot from calling this hook again.
      chart.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
      if (width < DRAG_PIXELS_MIN) return;
      latest.current.onZoom?.([chart.posToVal(left, 'x'), chart.posToVal(left + width, 'x')]);
    };
    const options: UPlot.Options = {
      ...size(),
      series: [
        { label: 'at', value: legendFormatter(isUserSeries ? dateOf : clockOf) },
        ...lines.map(({ label, colour }): UPlot.Series => ({
          label,
          stroke: colour,
          width: 2,
          points: { show: true, size: 3, fill: colour },
          value: legendFormatter(isUserSeries ? formatPrecise : formatRounded),
        })),
      ],
      scales: {
        x: { range: (_, min, max) => [...(latest.current.span ?? ([min, max] as const))] },
        y: isUserSeries ? {} : { range: (_, _min, max) => [0, Math.max(1, (max ?? 0) * 1.1)] },
      },
      axes: [{ ...AXIS, space: 90, size: 30, values: (_, ticks) => ticks.map(clockOf) }, AXIS],
      ...(isUserSeries && { axes: USER_AXES, padding: [null, HALF_DATE_PIXELS, null, null] }),
      cursor: { drag: { x: onZoom !== undefined, setScale: false }, y: false },
      hooks: { setSelect: [zoom] },
    };
    const instance = new Chart(options, data as UPlot.AlignedData, element);
    plot.current = instance;
    const observer = new ResizeObserver(() =>
      requestAnimationFrame(() => instance.setSize(size())),
    );
    observer.observe(element);
    return () => {
      observer.disconnect();
      instance.destroy();
    };
  }, [Chart]);
  useEffect(() => {
    plot.current?.setData(data as UPlot.AlignedData);
    // Redraw the legend, so that it shows the newest values.
    plot.current?.setLegend({});
  }, [data]);
  return (
    <section>
      <h2>{title}</h2>
      <ErrorNotice of={error} />
      <div ref={container} class="plot" role="img" aria-label={title} />
    </section>
  );
}

function newestIndex([times, firstLine]: UPlot.AlignedData): number {
  const at = Array.from(firstLine ?? []).findLastIndex((value) => value !== null);
  return at < 0 ? times.length - 1 : at;
}

/**
 * Returns uPlot's callback for one value of the legend. `at` is the index of the point under the
 * pointer. Without such a point, the newest value is shown.
 */
function legendFormatter(format: (value: number) => string): UPlot.Series.Value {
  return ({ data }, hovered: number | null, line, at) => {
    const value = typeof at === 'number' ? hovered : data[line]?.[newestIndex(data)];
    return typeof value === 'number' ? format(value) : '–';
  };
}
