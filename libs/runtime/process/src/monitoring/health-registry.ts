/**
 * Whether this process is alive and ready, as determined by named checks.
 *
 * An ordinary check is synchronous and cheap: it only reads state that its owner maintains. Live
 * means that the process need not be restarted; ready, that it can serve requests now. A note is a
 * check that is reported but does not affect readiness. An async note may query other processes,
 * and runs only when a request asks for it. One async note, the catch-up check, does affect
 * readiness if the request asks for that.
 */
export interface Check {
  readonly name: string;
  /** Returns a one-line reason if the check fails, or undefined if it passes. */
  readonly failing: () => string | undefined;
}

export interface CheckResult {
  readonly name: string;
  readonly failing: string | undefined;
  /** Reported, but does not affect readiness. */
  readonly isNote: boolean;
}

/**
 * A request for `/livez` or `/readyz`. With `includesAsyncNotes`, the async notes run too. With
 * `awaitsCatchUp`, the process is ready only if the check given to `setCatchUpCheck` passes.
 */
export type HealthQuery =
  | { readonly kind: 'live' }
  | {
      readonly kind: 'ready';
      readonly includesAsyncNotes: boolean;
      readonly awaitsCatchUp: boolean;
    };

/** Why the process is not live or not ready, in one line. Notes are ignored. */
export function unhealthyReason(results: readonly CheckResult[]): string | undefined {
  const reasons = results.flatMap(({ name, failing, isNote }) =>
    failing === undefined || isNote ? [] : `${name}: ${failing}`,
  );
  return reasons.length === 0 ? undefined : reasons.join('; ');
}

const CAUGHT_UP = 'caught-up';

export class HealthRegistry {
  readonly #livenessChecks: Check[] = [];
  readonly #readinessChecks: Check[] = [];
  readonly #notes: Check[] = [];
  readonly #asyncNotes: {
    readonly name: string;
    readonly failing: () => Promise<string | undefined>;
  }[] = [];
  #delegate: HealthRegistry['answer'] | undefined;

  addLiveness(name: string, failing: Check['failing']): void {
    this.#livenessChecks.push({ name, failing });
  }

  addReadiness(name: string, failing: Check['failing']): void {
    this.#readinessChecks.push({ name, failing });
  }

  /** Adds a note for the operator. It is listed with the readiness checks, but does not affect readiness. */
  addNote(name: string, failing: Check['failing']): void {
    this.#notes.push({ name, failing });
  }

  /** Adds a note that queries other processes, which may take about a second. */
  addAsyncNote(name: string, failing: () => Promise<string | undefined>): void {
    this.#asyncNotes.push({ name, failing });
  }

  /**
   * Sets the async note that `/readyz?caught-up` waits for. If none is set, a ready process counts
   * as caught up. Concurrent probes share one run of the check, because they need no credentials.
   */
  setCatchUpCheck(failing: () => Promise<string | undefined>): void {
    let running: Promise<string | undefined> | undefined;
    this.addAsyncNote(
      CAUGHT_UP,
      () => (running ??= failing().finally(() => (running = undefined))),
    );
  }

  /** Runs the check given to `setCatchUpCheck` as a readiness condition instead of a note. */
  async checkCaughtUp(): Promise<readonly CheckResult[]> {
    const catchUpNote = this.#asyncNotes.find(({ name }) => name === CAUGHT_UP);
    if (catchUpNote === undefined) return [];
    return [{ name: CAUGHT_UP, failing: await catchUpNote.failing(), isNote: false }];
  }

  runAsyncNotes(): Promise<readonly CheckResult[]> {
    return Promise.all(
      this.#asyncNotes.map(async ({ name, failing }) => {
        return { name, failing: await failing(), isNote: true };
      }),
    );
  }

  /** Lets another thread's registry answer in place of this one. */
  delegateTo(answer: HealthRegistry['answer']): void {
    this.#delegate = answer;
  }

  async answer(query: HealthQuery): Promise<readonly CheckResult[]> {
    if (this.#delegate !== undefined) return this.#delegate(query);
    if (query.kind === 'live') return this.liveness();
    const asyncNoteResults = query.includesAsyncNotes ? await this.runAsyncNotes() : [];
    const caughtUp = query.awaitsCatchUp ? await this.checkCaughtUp() : [];
    return [...this.readiness(), ...asyncNoteResults, ...caughtUp];
  }

  liveness(): readonly CheckResult[] {
    return this.#livenessChecks.map((check) => run(check, /* isNote */ false));
  }

  readiness(): readonly CheckResult[] {
    const checks = [...this.#livenessChecks, ...this.#readinessChecks].map((check) =>
      run(check, /* isNote */ false),
    );
    return [...checks, ...this.#notes.map((check) => run(check, /* isNote */ true))];
  }
}

function run({ name, failing }: Check, isNote: boolean): CheckResult {
  return { name, failing: failing(), isNote };
}
