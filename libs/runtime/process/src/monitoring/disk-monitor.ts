/**
 * Reports a disk that is full, stalled or failing, and a data directory that is gone: a log line when
 * that begins and ends, metrics, and a note in `/readyz?verbose`. The process stays ready: it serves
 * what it has, and resumes when the fault ends.
 *
 * There are three independent sources:
 *   - The process's own writes fail, as on a full disk. Their error is a "refusal" (`DiskReport`).
 *   - The probe's test writes hang or fail, or the directory is gone: a "fault" (`ProbeReport`).
 *   - The free space is measured (`SpaceGauge`).
 */
import { isDirectoryFault, SpaceLevel } from '@kvstore/contract';
import type { DiskProbe } from './disk-probe.ts';
import { PROBE_NOTES, ProbeReport } from './probe-report.ts';
import type { SpaceGauge } from './space-gauge.ts';
import type { HealthRegistry } from './health-registry.ts';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { lacksDescriptors, lacksDiskSpace } from '@kvstore/std';
import type { Shutdown } from '@kvstore/lifecycle';

export interface DiskMonitorOptions {
  /** An absolute path on the disk. */
  readonly path: string;
  /** Detects a stalled or failing disk by test writes, and a lost data directory. */
  readonly probe?: DiskProbe | undefined;
  /**
   * One function for each component that writes to the disk. The function returns the error that
   * keeps the component from writing, or undefined if there is none.
   */
  readonly writers: readonly (() => string | undefined)[];
  /** Whether so little space is left that the store refuses writes before the disk does. */
  readonly space: Pick<SpaceGauge, 'level' | 'disk'>;
  readonly metrics: MetricRegistry;
  /** Set in processes that serve requests. */
  readonly health?: HealthRegistry;
  readonly log: EventLog;
  readonly shutdown: Shutdown;
}

const LOW_SPACE = 'the space that is left is reserved for deletes and compaction';
const POLL_MS = 1_000;

export function monitorDisk(options: DiskMonitorOptions): void {
  const { path, probe, writers, metrics, health, log, shutdown } = options;
  const refusal = (): string | undefined => {
    for (const writer of writers) {
      const why = writer();
      if (why !== undefined) return why;
    }
    return options.space.level >= SpaceLevel.low ? LOW_SPACE : undefined;
  };
  metrics.gauge(
    'kvstore_disk_refuses_writes',
    '1 while the disk rejects writes, or is too full for writes that add data.',
    () => Number(refusal() !== undefined),
  );
  metrics.gauge(
    'kvstore_disk_stalled',
    '1 while a test write to the disk of the data directory hangs or fails.',
    () => Number(probe?.fault !== undefined && !isDirectoryFault(probe.fault)),
  );
  metrics.gauge(
    'kvstore_data_directory_lost',
    '1 while the data directory is missing, or is not the one that this process opened.',
    () => Number(isDirectoryFault(probe?.fault)),
  );
  metrics.gauge(
    'kvstore_disk_free_bytes',
    'Bytes that this process may still write to the disk of its data directory.',
    () => options.space.disk?.freeBytes ?? Number.NaN,
  );
  metrics.gauge(
    'kvstore_disk_size_bytes',
    'Size of the disk of the data directory.',
    () => options.space.disk?.sizeBytes ?? Number.NaN,
  );
  health?.addNote('disk', () => {
    if (probe?.fault !== undefined) return PROBE_NOTES[probe.fault];
    const why = refusal();
    return why === undefined ? undefined : readinessNoteFor(why);
  });
  const refusalReport = new DiskReport(log, path);
  const probeReport = new ProbeReport(log, path);
  const timer = setInterval(() => {
    refusalReport.logIfChanged(refusal());
    probe?.tick();
    if (probe !== undefined) probeReport.logIfChanged(probe);
  }, POLL_MS).unref();
  refusalReport.logIfChanged(refusal());
  probe?.tick();
  shutdown.add('disk watch', async () => {
    clearInterval(timer);
    // Code that waits for a lost data directory checks again at each tick. No tick follows, so wake
    // that code now to let it notice the shutdown.
    probe?.wake();
  });
}

/**
 * Builds the note for `/readyz?verbose`. That page is public, so the note has only the error code;
 * paths appear only in the log.
 */
function readinessNoteFor(refusal: string): string {
  if (refusal === LOW_SPACE) return 'takes no more data (nearly full)';
  const [code] = /\b(E[A-Z]{3,}|SQLITE_[A-Z_]+)\b/.exec(refusal) ?? ['see the log'];
  return `takes no more data (${code})`;
}

/** Logs one line when the disk starts refusing writes, and one when it accepts them again. */
export class DiskReport {
  readonly #log: EventLog;
  readonly #path: string;
  #isRefusing = false;

  constructor(log: EventLog, path: string) {
    this.#log = log;
    this.#path = path;
  }

  logIfChanged(refusal: string | undefined): void {
    const refuses = refusal !== undefined;
    if (refuses === this.#isRefusing) return;
    this.#isRefusing = refuses;
    if (refuses) {
      this.#log.event('error', `the disk of ${this.#path} takes no more data: ${refusal}`, {
        consequence: 'reads continue; writes are refused once they cannot be stored',
        remedy: remedyFor(refusal),
      });
    } else {
      this.#log.event('info', `the disk of ${this.#path} takes data again`, {});
    }
  }
}

function remedyFor(refusal: string): string {
  if (refusal === LOW_SPACE)
    return 'run `kvstore status`, which says what to delete or release, or enlarge the disk';
  if (lacksDescriptors(refusal))
    return 'raise the limit of open files, e.g. with prlimit: writes then resume automatically';
  if (lacksDiskSpace(refusal)) {
    return 'free space on this disk, or enlarge it: writes then resume automatically';
  }
  return 'fix the cause named in the message: the write is retried automatically';
}
