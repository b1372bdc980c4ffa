/** Reports the host names whose DNS lookups time out, in any thread of this process. */
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { type NameEvent, onNameEvent } from '@kvstore/outbound';

/** A name stops being reported after this long without another timeout. */
const REPORTED_MS = 60_000;

export class NameMonitor {
  static readonly #byLog = new WeakMap<EventLog, NameMonitor>();
  readonly #log: EventLog;
  /** A timer per unanswered name. When it fires, the name is no longer reported. */
  readonly #unanswered = new Map<string, NodeJS.Timeout>();

  /** Call it once in a process. */
  static start(metrics: MetricRegistry, log: EventLog): void {
    const monitor = new NameMonitor(log);
    this.#byLog.set(log, monitor);
    onNameEvent((event) => monitor.#record(event));
    metrics.gauge(
      'kvstore_unanswered_names',
      'Host names whose latest look-up, within the last minute, has timed out.',
      () => monitor.#unanswered.size,
    );
  }

  /** Returns the monitor that writes to `log`. Only the main thread has one. */
  static of(log: EventLog): NameMonitor | undefined {
    return this.#byLog.get(log);
  }

  private constructor(log: EventLog) {
    this.#log = log;
  }

  get problem(): string | undefined {
    return this.#unanswered.size === 0 ? undefined : describe(...this.#unanswered.keys());
  }

  #record({ name, isAnswered }: NameEvent): void {
    clearTimeout(this.#unanswered.get(name));
    if (isAnswered) return this.#endReport(name);
    const wasReported = this.#unanswered.has(name);
    this.#unanswered.set(name, setTimeout(() => this.#endReport(name), REPORTED_MS).unref());
    if (wasReported) return;
    this.#log.event('warn', describe(name), {
      remedy:
        'check the name servers of this machine; meanwhile connections use the last address of that name, if it had one',
    });
  }

  #endReport(name: string): void {
    if (!this.#unanswered.delete(name)) return;
    this.#log.event('info', `look-ups of ${name} no longer time out`);
  }
}

function describe(...names: readonly string[]): string {
  return `the resolver does not answer for ${names.join(', ')}`;
}
