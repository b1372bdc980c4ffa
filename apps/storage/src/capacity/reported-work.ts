/** Keeps what other processes report of their work, so that the status of this storage lists it. */
import { type OwnWork, WORK_REPORT_MS_MAX, type WorkReport } from '@kvstore/contract';
import type { Clock } from '@kvstore/std';

export class ReportedWork {
  readonly #clock: Clock;
  #reports: readonly (WorkReport & { readonly atMs: number })[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get all(): readonly OwnWork[] {
    return this.#fresh().flatMap(({ work }) => work);
  }

  record(report: WorkReport): void {
    const others = this.#fresh().filter(({ reporter }) => reporter !== report.reporter);
    this.#reports = [...others, { ...report, atMs: this.#clock.monotonicMs() }];
  }

  #fresh() {
    const nowMs = this.#clock.monotonicMs();
    return this.#reports.filter(({ atMs }) => nowMs - atMs < WORK_REPORT_MS_MAX);
  }
}
