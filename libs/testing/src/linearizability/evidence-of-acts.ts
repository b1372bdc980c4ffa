/** Collects what the answers of a history prove about its revisions, without the content of keys. */
import type { Act, ToldAct } from './acts.ts';
import { INTEGER } from './entry-model.ts';
import type { Seen, TransactionStep } from './several-keys.ts';

const UNSEEN = '?';

export interface RevisionFlaw {
  readonly rule: 'revision-order' | 'revision-shared';
  readonly reason: string;
  readonly acts: readonly Act[];
}

export class Evidence {
  /** For each revision that certainly belongs to a change: the answered operation that made it. */
  readonly claimed = new Map<number, Act>();
  /**
   * Revisions whose number occurs in an answer or a comparison. All other revisions are
   * interchangeable.
   */
  readonly named = new Set<number>();
  /** For each revision, the keys that were certainly changed at it. */
  readonly changesAt = new Map<number, Set<string>>();
  /** The highest revision that had been answered before the operation was called. */
  readonly knownBefore = new Map<Act, number>();
  readonly flaws: RevisionFlaw[] = [];
  /**
   * Values that occur in answers or comparisons, with the revision that wrote them if it is known.
   */
  readonly #values = new Map<string, number | undefined>();
  /** Number of steps that put this value. */
  readonly #puts = new Map<string, number>();

  constructor(acts: readonly Act[]) {
    const told = acts.filter((act): act is ToldAct => act.told !== undefined);
    for (const act of told) this.#claim(act);
    for (const act of acts) this.#name(act);
    this.#order(acts, told);
  }

  /**
   * The revision that the put of this value must have, because the value was read. Known only if a
   * single step puts it, and it cannot be the result of an addition.
   */
  valueAt(value: string): number | undefined {
    return this.#puts.get(value) === 1 && !INTEGER.test(value)
      ? this.#values.get(value)
      : undefined;
  }

  /** Replaces values that were never read by one constant, because they are interchangeable. */
  withoutUnseen(step: TransactionStep): TransactionStep {
    if (step.kind !== 'put' || this.#values.has(step.value) || INTEGER.test(step.value))
      return step;
    return { ...step, value: UNSEEN };
  }

  #claim(act: ToldAct): void {
    const { revision, changed } = act.told;
    if (changed !== true) return;
    const other = this.claimed.get(revision);
    if (other === undefined) this.claimed.set(revision, act);
    else {
      const reason = `revision ${revision} belongs to two changes`;
      this.flaws.push({ rule: 'revision-shared', reason, acts: [other, act] });
    }
  }

  #name({ compares, success, failure, told }: Act): void {
    for (const { target, operand } of compares) {
      if (target === 'value') this.#values.set(operand, this.#values.get(operand));
      else if (target === 'mod-revision' || target === 'create-revision') this.named.add(operand);
    }
    for (const step of [...success, ...failure]) {
      if (step.kind !== 'put') continue;
      this.#puts.set(step.value, (this.#puts.get(step.value) ?? 0) + 1);
    }
    if (told === undefined) return;
    for (const [place, seen] of told.failed ?? []) this.#see(compares[place]?.key, seen);
    const steps = told.succeeded ? success : failure;
    for (const [place, { after }] of told.steps.entries()) this.#see(steps[place]?.key, after);
  }

  #see(key: string | undefined, seen: Partial<Seen> | undefined): void {
    if (key === undefined || seen === undefined) return;
    const { value, modRevision, createRevision } = seen;
    for (const at of [modRevision, createRevision]) {
      if (at === undefined || at === 0) continue;
      this.named.add(at);
      this.changesAt.set(at, (this.changesAt.get(at) ?? new Set()).add(key));
    }
    if (value === undefined) return;
    this.#values.set(value, modRevision ?? this.#values.get(value));
  }

  /**
   * Goes through the operations by call time, and remembers the highest revision that was answered.
   */
  #order(acts: readonly Act[], told: readonly ToldAct[]): void {
    const byReturn = told.toSorted((a, b) => a.operation.return - b.operation.return);
    let returned = 0;
    let highest: ToldAct | undefined;
    for (const act of acts.toSorted((a, b) => a.operation.call - b.operation.call)) {
      for (let next = byReturn[returned]; next !== undefined; next = byReturn[++returned]) {
        if (next.operation.return >= act.operation.call) break;
        if (highest === undefined || next.told.revision > highest.told.revision) highest = next;
      }
      const known = highest?.told.revision ?? 0;
      this.knownBefore.set(act, known);
      if (act.told === undefined) continue;
      const { revision, changed } = act.told;
      if (changed === true ? revision > known : revision >= known) continue;
      const what = changed === true ? 'a change has' : 'an answer shows';
      const reason = `${what} revision ${revision}, although ${known} was known before it was called`;
      this.flaws.push({ rule: 'revision-order', reason, acts: [highest ?? act, act] });
    }
  }
}
