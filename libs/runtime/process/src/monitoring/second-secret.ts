/**
 * Reports frames signed with `cluster_secret_also`, the second secret that is accepted during a
 * rotation, so that the operator knows when it can be removed. There is a counter by sender, a log
 * line that names the senders, and another line when the last of them has stopped.
 */
import type { FrameCodec } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { RefusedFramesOptions } from './refused-frames.ts';

export interface SecondSecretOptions extends Omit<RefusedFramesOptions, 'codecs'> {
  readonly codecs: readonly Pick<FrameCodec, 'hasSecondSecret' | 'secondSecretCounts'>[];
}

const POLL_MS = 1_000;
const LOG_INTERVAL_MS = 60_000;
/**
 * The second secret is reported as unused after this long without a frame signed with it. Every
 * running process sends some frame within this time: even an idle gateway renews its session
 * sooner.
 */
const SILENCE_MS = 60_000;

export function monitorSecondSecret(options: SecondSecretOptions): void {
  const { codecs, metrics, part, labels, log, shutdown } = options;
  metrics.observe(
    'counter',
    `kvstore_${part}_frames_second_secret_total`,
    'Frames that were signed with cluster_secret_also, by their sender.',
    // The first series is a placeholder, so that the sum is 0 instead of missing when there are no
    // senders.
    () =>
      [['', 0] as const, ...frameCountsBySender(codecs)].map(([from, value]) => ({
        value,
        labels: { ...labels, from },
      })),
  );
  if (!codecs.some(({ hasSecondSecret }) => hasSecondSecret)) return;
  const report = new SecondSecretReport(log);
  const timer = setInterval(
    () => report.check(frameCountsBySender(codecs), performance.now()),
    POLL_MS,
  ).unref();
  shutdown.add('second secret', async () => clearInterval(timer));
}

/** Decides when a log line is due. */
export class SecondSecretReport {
  readonly #log: EventLog;
  #previousCounts: ReadonlyMap<string, number> = new Map();
  /** The senders seen since the last log line. */
  readonly #recentSenders = new Set<string>();
  #lastSeenMs: number | undefined;
  #nextLogAtMs = Number.NEGATIVE_INFINITY;

  constructor(log: EventLog) {
    this.#log = log;
  }

  check(countsBySender: ReadonlyMap<string, number>, nowMs: number): void {
    for (const [from, count] of countsBySender) {
      if (count === this.#previousCounts.get(from)) continue;
      this.#recentSenders.add(from);
      this.#lastSeenMs = nowMs;
    }
    this.#previousCounts = countsBySender;
    if (this.#recentSenders.size > 0 && nowMs >= this.#nextLogAtMs) {
      this.#nextLogAtMs = nowMs + LOG_INTERVAL_MS;
      const from = [...this.#recentSenders].sort().join(', ');
      this.#log.event('info', 'cluster_secret_also is in use: keep it', { from });
      this.#recentSenders.clear();
    }
    if (this.#lastSeenMs === undefined || nowMs < this.#lastSeenMs + SILENCE_MS) return;
    this.#lastSeenMs = undefined;
    this.#log.event('info', 'cluster_secret_also has not been in use for 60 s');
  }
}

function frameCountsBySender(codecs: SecondSecretOptions['codecs']): ReadonlyMap<string, number> {
  const total = new Map<string, number>();
  for (const { secondSecretCounts } of codecs) {
    for (const [from, count] of secondSecretCounts) total.set(from, (total.get(from) ?? 0) + count);
  }
  return total;
}
