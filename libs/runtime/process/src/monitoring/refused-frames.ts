/**
 * Reports the frames from the bus that this process refuses. A metric counts them by reason. A
 * warning is logged half a second after the first refusal, and then every ten seconds while
 * refusals continue. Frames are never logged one by one, because any publisher could then fill the
 * disk. Refusals for the reason `archiveMac` are counted but not logged.
 */
import { type FrameCodec, FrameRefusal } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { Labels, MetricRegistry } from '@kvstore/metrics';
import type { Shutdown } from '@kvstore/lifecycle';

export interface RefusedFramesOptions {
  /** All codecs of the process, including its control plane's. */
  readonly codecs: readonly Pick<FrameCodec, 'refusalCounts' | 'onRefused'>[];
  readonly metrics: MetricRegistry;
  /** The `<part>` in the metric name `kvstore_<part>_frames_refused_total`. */
  readonly part: string;
  readonly labels: Labels;
  readonly log: EventLog;
  readonly shutdown: Shutdown;
}

const POLL_MS = 500;
const LOG_INTERVAL_MS = 10_000;

export function monitorRefusedFrames(options: RefusedFramesOptions): void {
  const { codecs, metrics, part, labels, log, shutdown } = options;
  metrics.observe(
    'counter',
    `kvstore_${part}_frames_refused_total`,
    'Frames from the bus that were not accepted, by reason.',
    () =>
      Object.entries(countsByReason(codecs)).map(([reason, value]) => ({
        value,
        labels: { ...labels, reason },
      })),
  );
  const report = new RefusalReport(log);
  let timer: NodeJS.Timeout | undefined;
  const scheduleReport = (): void => {
    timer ??= setTimeout(() => {
      timer = undefined;
      const hasUnloggedRefusals = report.logIfDue(countsByReason(codecs), performance.now());
      if (hasUnloggedRefusals) scheduleReport();
    }, POLL_MS).unref();
  };
  for (const codec of codecs) codec.onRefused = scheduleReport;
  shutdown.add('refused frames', async () => clearTimeout(timer));
}

/** Decides when a log line is due. */
export class RefusalReport {
  readonly #log: EventLog;
  #logged: Readonly<Record<string, number>> = {};
  #quietUntilMs = Number.NEGATIVE_INFINITY;

  constructor(log: EventLog) {
    this.#log = log;
  }

  /** Returns true if some refusals are still unlogged because of the rate limit. */
  logIfDue(refused: Readonly<Record<string, number>>, nowMs: number): boolean {
    const unlogged = Object.entries(refused)
      .map(([reason, count]) => [reason, count - (this.#logged[reason] ?? 0)] as const)
      // Do not log `archiveMac` refusals: they are this cluster's own entries, archived before its
      // secret was changed.
      .filter(([reason, count]) => count > 0 && reason !== FrameRefusal.archiveMac);
    if (unlogged.length === 0) return false;
    if (nowMs < this.#quietUntilMs) return true;
    this.#logged = refused;
    this.#quietUntilMs = nowMs + LOG_INTERVAL_MS;
    const remedy = unlogged.some(([reason]) => reason === 'mac')
      ? 'give every process of the cluster the same cluster_secret'
      : 'see who else publishes on the subjects of this cluster';
    this.#log.event('warn', 'refused frames that do not belong to this cluster', {
      frames: Object.fromEntries(unlogged),
      remedy,
    });
    return false;
  }
}

function countsByReason(codecs: RefusedFramesOptions['codecs']): Readonly<Record<string, number>> {
  // Start every reason at zero, because `rate()` needs the series to exist before its first event.
  const total: Record<string, number> = {};
  for (const reason of Object.values(FrameRefusal)) total[reason] = 0;
  for (const { refusalCounts } of codecs) {
    for (const [reason, count] of refusalCounts) total[reason] = (total[reason] ?? 0) + count;
  }
  return total;
}
