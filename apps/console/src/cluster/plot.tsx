/** Lines over the last minute. */
import { useEffect, useRef } from 'preact/hooks';
import UPlot from 'uplot';
import { rounded } from '../parts/format.ts';

interface PlotProps {
  readonly title: string;
  readonly lines: readonly { readonly label: string; readonly colour: string }[];
  /** Seconds of Unix time, then the values of each line. */
  readonly data: readonly (readonly (number | null)[])[];
}

const HEIGHT = 180;
const AXIS = { stroke: '#7d8590', grid: { stroke: '#7d859030' }, ticks: { show: false } };

const clockOf = (second: number): string => new Date(second * 1_000).toLocaleTimeString('en-GB');

export function Plot({ title, lines, data }: PlotProps) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(null);
  useEffect(() => {
    const element = place.current as HTMLDivElement;
    const size = () => ({ width: element.clientWidth, height: HEIGHT });
    const options: UPlot.Options = {
      ...size(),
      series: [
        { label: 'at', value: (_, second) => (second ? clockOf(second) : '') },
        ...lines.map(({ label, colour }): UPlot.Series => ({
          ...{ label, stroke: colour, width: 2, points: { size: 4, fill: colour } },
          value: (_, value: number | null) => (value === null ? '' : rounded(value)),
        })),
      ],
      scales: { y: { range: (_, _min, max) => [0, Math.max(1, (max ?? 0) * 1.1)] } },
      axes: [{ ...AXIS, space: 90, size: 30, values: (_, ticks) => ticks.map(clockOf) }, AXIS],
      cursor: { drag: { x: false }, y: false },
    };
    const made = new UPlot(options, data as UPlot.AlignedData, element);
    plot.current = made;
    const observer = new ResizeObserver(() => requestAnimationFrame(() => made.setSize(size())));
    observer.observe(element);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, []);
  useEffect(() => plot.current?.setData(data as UPlot.AlignedData), [data]);
  return (
    <section>
      <h2>{title}</h2>
      <div ref={place} class="plot" role="img" aria-label={`${title}, over the last minute`} />
    </section>
  );
}
