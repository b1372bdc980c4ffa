/**
 * Orderly shutdown of a process, on a stop signal or a fatal event, or before the process restarts
 * itself.
 *
 * Steps run one after another in the reverse order of their registration (what started last stops
 * first), so a server stops accepting and finishes what is in flight before the storage under it
 * closes. The total time is bounded: when the grace period passes, or a second signal arrives, the
 * process ends at once, which is always safe for stored data.
 */
import { crash } from '@kvstore/std';
import type { EventLog } from './logs/index.ts';
import { onReopenSignal, stopSignals } from './signals.ts';

export interface ShutdownOptions {
  readonly log: EventLog;
  /** The time limit for all steps together. */
  readonly graceMs?: number;
  /** Ends the process; a test replaces it. */
  readonly exit?: (code: number) => void;
}

interface Step {
  readonly name: string;
  readonly close: () => Promise<void>;
}

const GRACE_MS_DEFAULT = 10_000;
const DUPLICATE_SIGNAL_MS = 500;

export class Shutdown {
  readonly #log: EventLog;
  readonly #graceMs: number;
  readonly #exit: (code: number) => void;
  readonly #steps: Step[] = [];
  #running: Promise<void> | undefined;
  #signalledAtMs: number | undefined;

  constructor(options: ShutdownOptions) {
    this.#log = options.log;
    this.#graceMs = options.graceMs ?? GRACE_MS_DEFAULT;
    this.#exit = options.exit ?? ((code) => process.exit(code));
  }

  get hasBegun(): boolean {
    return this.#running !== undefined;
  }

  /** If `close` fails, the remaining steps still run. */
  add(name: string, close: () => Promise<void>): void {
    this.#steps.push({ name, close });
  }

  /**
   * SIGTERM and SIGINT stop the process from now on. So does SIGHUP if the process has a terminal.
   * Without one, SIGHUP means "reopen the audit files", as SIGUSR1 does, and is only logged here.
   */
  listenForSignals(): void {
    for (const signal of stopSignals()) process.on(signal, () => this.handleSignal(signal));
    onReopenSignal((signal) =>
      this.#log.event(
        'info',
        `got ${signal}, which reopens audit files but does not reload options`,
      ),
    );
  }

  /**
   * The first signal starts a graceful shutdown, and a later one exits immediately. A repeat within
   * `DUPLICATE_SIGNAL_MS` is ignored, because npm forwards the Ctrl-C that the terminal has already sent.
   */
  handleSignal(signal: string): void {
    const nowMs = performance.now();
    if (this.#signalledAtMs === undefined) {
      this.#signalledAtMs = nowMs;
      this.run(signal, 0).catch(crash);
    } else if (nowMs - this.#signalledAtMs > DUPLICATE_SIGNAL_MS) this.#exit(1);
  }

  /** Closes everything and exits with `code`, or with 1 when a step failed or time ran out. */
  run(reason: string, code: number): Promise<void> {
    this.#running ??= this.#close('shutting down', reason).then((hasFailed) =>
      this.#exit(hasFailed ? 1 : code),
    );
    return this.#running;
  }

  /**
   * Closes everything and calls `reExec` to replace this process, unless a stop signal comes
   * meanwhile. If `reExec` returns, the process exits with 1, so that its service manager starts it
   * again.
   */
  restart(reason: string, reExec: () => void): Promise<void> {
    this.#running ??= this.#close('restarting', reason).then((hasFailed) => {
      if (this.#signalledAtMs !== undefined) return this.#exit(hasFailed ? 1 : 0);
      reExec();
      return this.#exit(1);
    });
    return this.#running;
  }

  /** Resolves with whether a step has failed. */
  async #close(message: string, reason: string): Promise<boolean> {
    this.#log.event('info', message, { cause: reason });
    const overdue = setTimeout(() => {
      this.#log.event('error', 'shutdown took too long', { duration_ms: this.#graceMs });
      this.#exit(1);
    }, this.#graceMs);
    let failed = false;
    for (const step of this.#steps.reverse()) {
      try {
        await step.close();
      } catch (error) {
        failed = true;
        this.#log.event('error', 'shutdown step failed', {
          operation: step.name,
          err: error,
        });
      }
    }
    clearTimeout(overdue);
    this.#log.event('info', 'stopped', {});
    return failed;
  }
}
