/**
 * Records a cluster's metrics as Prometheus would scrape them, limited to the metrics that the
 * rules read.
 */
import { join } from 'node:path';
import type { Cluster } from '../support/cluster.ts';
import { root } from '../support/member.ts';
import { metricsIn, rules } from './rules.ts';

export const SCRAPE_SECONDS = 15;

/** Times are counted from the first scrape. */
export interface Recording {
  readonly scrapes: number;
  /** All metrics that were looked for, including those not found. */
  readonly metrics: readonly string[];
  /** The values of each series, as `promtool test rules` reads them. */
  readonly series: Readonly<Record<string, string>>;
}

export const fileOf = (name: string): string => join(root, 'test/alerts/testdata', `${name}.json`);

export class Recorder {
  readonly #cluster: Cluster;
  readonly #metrics = new Set(rules.flatMap(({ expr }) => metricsIn(expr)));
  readonly #series = new Map<string, (number | undefined)[]>();
  readonly #beganSeconds = Date.now() / 1_000;
  #scrapes = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async scrape(timeoutMs = 10_000): Promise<void> {
    const place = this.#scrapes++;
    const scrapes = this.#cluster.file.processes.map(async ({ name: instance, metrics }) => {
      if (metrics === null) return;
      const text = await fetch(metrics, { signal: AbortSignal.timeout(timeoutMs) })
        .then((answer) => answer.text())
        .catch(() => undefined);
      const lines = `up ${Number(text !== undefined)}\n${text ?? ''}`;
      for (const [, name = '', labels, value] of lines.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
        if (name !== 'up' && !this.#metrics.has(name)) continue;
        const series = `${name}{job="kvstore",instance="${instance}"${labels ? `,${labels}` : ''}}`;
        const values = this.#series.get(series) ?? [];
        values[place] =
          Number(value) - (name.endsWith('_timestamp_seconds') ? this.#beganSeconds : 0);
        this.#series.set(series, values);
      }
    });
    await Promise.all(scrapes);
  }

  get recording(): Recording {
    const series = Array.from(
      this.#series,
      ([name, values]) => [name, this.#textOf(values)] as const,
    );
    return {
      scrapes: this.#scrapes,
      metrics: [...this.#metrics],
      series: Object.fromEntries(series),
    };
  }

  /** A series that a scrape lacks is stale from then on. */
  #textOf(values: readonly (number | undefined)[]): string {
    const words = Array.from({ length: this.#scrapes }, (_, i) => {
      const value = values[i];
      if (value !== undefined) return String(Number(value.toFixed(4)));
      return values[i - 1] === undefined ? '_' : 'stale';
    });
    return words.join(' ');
  }
}
