/**
 * Searches for an order of one key's steps that respects real time and the model. It finds one, or
 * proves that there is none. This is the search of Wing and Gong (1993) with the memoization of
 * Lowe (2017), without recursion.
 *
 * A step may come next if every step that returned before its call was taken. The search takes one
 * step after another, remembers each (steps taken, state), and backtracks when no step is possible.
 * Four rules shorten it without missing an order:
 *   - A step that does not change the state is taken at once, because it can only fulfil a
 *     requirement.
 *   - Of unknown writes with the same effect, the one that was called first is taken first.
 *   - A state beyond the revision of a step that must still come is a dead end.
 *   - The other steps are tried by revision, which is the right order in a correct history.
 *
 * Each remembered configuration is one short string, which lists the steps that were NOT taken. So
 * its length depends on the number of concurrent operations, not on the length of the history.
 */
import { assert } from '@kvstore/std';
import { type Effect, type KeyState, lastChangeMin, step } from './key-state.ts';
import type { Step } from './key-steps.ts';

export interface SearchVerdict {
  readonly kind: 'order' | 'no-order' | 'gave-up';
  readonly configurations: number;
}

export interface SearchBounds {
  /** Revisions of the known writes of this key (`revisionsTaken`). */
  readonly taken: ReadonlySet<number>;
  readonly configurationsMax: number;
}

/** `steps` must all use one key, in the order of their calls. */
export function searchOrder(
  steps: readonly Step[],
  initial: KeyState,
  bounds: SearchBounds,
): SearchVerdict {
  return new OrderSearch(steps, initial, bounds).run();
}

/** A step that may come next, and the state to which it leads. */
interface Choice {
  /** Whether `index` refers to a step or to a class of unknown writes. */
  readonly of: 'step' | 'unknown';
  readonly index: number;
  readonly state: KeyState;
  readonly hint: number;
}

interface Frame {
  readonly state: KeyState;
  readonly choices: readonly Choice[];
  next: number;
  /** The highest index of a step that was taken. */
  readonly last: number;
}

/**
 * Unknown writes with the same effect, by call time. It makes no difference which of them happened.
 */
interface UnknownClass {
  readonly effect: Effect;
  readonly calls: number[];
  used: number;
}

class OrderSearch {
  readonly #steps: readonly Step[];
  readonly #unknown: readonly UnknownClass[];
  readonly #open: OpenSteps;
  readonly #states = new StateTable();
  readonly #taken: ReadonlySet<number>;
  readonly #seen = new Set<string>();
  readonly #configurationsMax: number;
  readonly #initial: KeyState;
  /** Number of steps that must still be taken. */
  #duties: number;
  /**
   * Deadlines of these steps: for a change, the revision that the key must not have passed; for an
   * observation, the one after which the key must not have changed.
   */
  readonly #changes: Deadlines;
  readonly #observations: Deadlines;

  constructor(steps: readonly Step[], initial: KeyState, bounds: SearchBounds) {
    this.#steps = steps.filter((each) => !isUnknown(each.effect));
    this.#unknown = classesOf(steps.filter((each) => isUnknown(each.effect)));
    this.#taken = bounds.taken;
    this.#open = new OpenSteps(this.#steps.length);
    this.#configurationsMax = bounds.configurationsMax;
    this.#initial = this.#states.intern(initial);
    this.#duties = this.#steps.filter(isDuty).length;
    this.#changes = new Deadlines(this.#steps.map(changeDeadline));
    this.#observations = new Deadlines(this.#steps.map(observationDeadline));
  }

  run(): SearchVerdict {
    if (this.#duties === 0) return this.#verdict('order');
    const frames = [this.#frame(this.#initial, -1)];
    for (let top = frames.at(-1); top !== undefined; top = frames.at(-1)) {
      const choice = top.choices[top.next++];
      if (choice === undefined) {
        frames.pop();
        const parent = frames.at(-1);
        if (parent !== undefined) this.#undo(parent.choices[parent.next - 1] as Choice);
        continue;
      }
      this.#take(choice);
      if (this.#duties === 0) return this.#verdict('order');
      if (this.#isPastHope(choice.state)) {
        this.#undo(choice);
        continue;
      }
      const last = choice.of === 'step' ? Math.max(top.last, choice.index) : top.last;
      if (!this.#remember(choice.state, last)) {
        this.#undo(choice);
        continue;
      }
      if (this.#seen.size > this.#configurationsMax) return this.#verdict('gave-up');
      frames.push(this.#frame(choice.state, last));
    }
    return this.#verdict('no-order');
  }

  #verdict(kind: SearchVerdict['kind']): SearchVerdict {
    return { kind, configurations: this.#seen.size };
  }

  #take({ of, index }: Choice): void {
    if (of === 'unknown') {
      (this.#unknown[index] as UnknownClass).used += 1;
      return;
    }
    this.#open.remove(index);
    this.#changes.take(index);
    this.#observations.take(index);
    if (isDuty(this.#steps[index] as Step)) this.#duties -= 1;
  }

  #undo({ of, index }: Choice): void {
    if (of === 'unknown') {
      (this.#unknown[index] as UnknownClass).used -= 1;
      return;
    }
    this.#open.restore(index);
    this.#changes.restore(index);
    this.#observations.restore(index);
    if (isDuty(this.#steps[index] as Step)) this.#duties += 1;
  }

  /** Whether a step that must still be taken has become impossible. */
  #isPastHope(state: KeyState): boolean {
    return (
      state.floor > this.#changes.earliest || lastChangeMin(state) > this.#observations.earliest
    );
  }

  #frame(state: KeyState, last: number): Frame {
    return { state, choices: this.#choices(state), next: 0, last };
  }

  #choices(state: KeyState): readonly Choice[] {
    const choices: Choice[] = [];
    let returnMin = Number.POSITIVE_INFINITY;
    for (let index = this.#open.first; index !== NONE; index = this.#open.after(index)) {
      const { effect, call, return: returned } = this.#steps[index] as Step;
      if (call > returnMin) break;
      returnMin = Math.min(returnMin, returned);
      const next = this.#step(state, effect);
      if (next === undefined) continue;
      const choice: Choice = { of: 'step', index, state: next, hint: hintOf(effect) };
      if (next === state) return [choice];
      choices.push(choice);
    }
    choices.sort((a, b) => a.hint - b.hint);
    for (const [index, { effect, calls, used }] of this.#unknown.entries()) {
      const call = calls[used];
      if (call === undefined || call > returnMin) continue;
      const next = this.#step(state, effect);
      if (next !== undefined) choices.push({ of: 'unknown', index, state: next, hint: Infinity });
    }
    return choices;
  }

  #step(state: KeyState, effect: Effect): KeyState | undefined {
    const next = step(state, effect, this.#taken);
    return next === undefined || next === state ? next : this.#states.intern(next);
  }

  /** Returns false if this configuration was reached before. */
  #remember(state: KeyState, last: number): boolean {
    const units: number[] = [];
    pushNumber(units, this.#states.idOf(state));
    pushNumber(units, last + 1);
    for (const { used } of this.#unknown) pushNumber(units, used);
    for (
      let index = this.#open.first;
      index !== NONE && index < last;
      index = this.#open.after(index)
    ) {
      pushNumber(units, last - index);
    }
    const key = String.fromCharCode(...units);
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    return true;
  }
}

const NONE = -1;

/**
 * The steps that were not taken yet, by call time. A linked list, so that a removed step can be
 * restored.
 */
class OpenSteps {
  /** Indexes are shifted by one, because slot 0 is the head. */
  readonly #next: Int32Array;
  readonly #previous: Int32Array;

  constructor(length: number) {
    this.#next = Int32Array.from({ length: length + 1 }, (_, at) => (at === length ? 0 : at + 1));
    this.#previous = Int32Array.from({ length: length + 1 }, (_, at) =>
      at === 0 ? length : at - 1,
    );
  }

  get first(): number {
    return (this.#next[0] as number) - 1;
  }

  /** `NONE` after the last step. */
  after(index: number): number {
    return (this.#next[index + 1] as number) - 1;
  }

  remove(index: number): void {
    const next = this.#next[index + 1] as number;
    const previous = this.#previous[index + 1] as number;
    this.#next[previous] = next;
    this.#previous[next] = previous;
  }

  /** Steps must be restored in the reverse order of their removal. */
  restore(index: number): void {
    const next = this.#next[index + 1] as number;
    const previous = this.#previous[index + 1] as number;
    this.#next[previous] = index + 1;
    this.#previous[next] = index + 1;
  }
}

/** The earliest deadline among the steps that were not taken. A deadline is a revision. */
class Deadlines {
  /** The deadline of each step, or Infinity if it has none. */
  readonly #of: readonly number[];
  /** The steps with a deadline, ordered by it. */
  readonly #order: readonly number[];
  readonly #placeOf = new Map<number, number>();
  readonly #taken: Uint8Array;
  #first = 0;

  constructor(deadlines: readonly number[]) {
    this.#of = deadlines;
    this.#order = [...deadlines.keys()]
      .filter((index) => deadlines[index] !== Number.POSITIVE_INFINITY)
      .sort((a, b) => (deadlines[a] as number) - (deadlines[b] as number));
    for (const [place, index] of this.#order.entries()) this.#placeOf.set(index, place);
    this.#taken = new Uint8Array(this.#order.length);
  }

  get earliest(): number {
    const index = this.#order[this.#first];
    return index === undefined ? Number.POSITIVE_INFINITY : (this.#of[index] as number);
  }

  take(index: number): void {
    const place = this.#placeOf.get(index);
    if (place === undefined) return;
    this.#taken[place] = 1;
    while (this.#taken[this.#first] === 1) this.#first += 1;
  }

  restore(index: number): void {
    const place = this.#placeOf.get(index);
    if (place === undefined) return;
    this.#taken[place] = 0;
    this.#first = Math.min(this.#first, place);
  }
}

/** Interns states, so that equal states share one object and one id. */
class StateTable {
  readonly #byText = new Map<string, KeyState>();
  readonly #ids = new Map<KeyState, number>();

  intern(state: KeyState): KeyState {
    const text = textOf(state);
    const known = this.#byText.get(text);
    if (known !== undefined) return known;
    this.#byText.set(text, state);
    this.#ids.set(state, this.#ids.size);
    return state;
  }

  idOf(state: KeyState): number {
    const id = this.#ids.get(state);
    assert(id !== undefined, 'a state of the search is interned');
    return id;
  }
}

function textOf(state: KeyState): string {
  switch (state.kind) {
    case 'any':
      return `*${state.floor}`;
    case 'absent':
      return `-${state.floor} ${state.changed}`;
    case 'present': {
      const { floor, version, modRevision, createMin, createMax, value } = state;
      return `+${floor} ${version} ${modRevision} ${createMin} ${createMax} ${value === undefined ? '' : `=${value}`}`;
    }
    default:
      return state satisfies never;
  }
}

function isDuty(each: Step): boolean {
  return each.return !== Number.POSITIVE_INFINITY;
}

/** The key must not have passed this revision before the step is taken. */
function changeDeadline(each: Step): number {
  const { effect } = each;
  const changes = effect.kind === 'put' || (effect.kind === 'delete' && effect.existed === true);
  return changes && isDuty(each) ? effect.revision - 1 : Number.POSITIVE_INFINITY;
}

/** The key must not have changed after this revision before the step is taken. */
function observationDeadline(each: Step): number {
  if (!isDuty(each)) return Number.POSITIVE_INFINITY;
  const { effect } = each;
  switch (effect.kind) {
    case 'found':
      return effect.modRevision;
    case 'condition-failed':
      return effect.version === 0 ? effect.revision : effect.modRevision;
    case 'not-found':
    case 'delete':
      return effect.revision;
    case 'put':
    case 'unknown-put':
    case 'unknown-delete':
      return Number.POSITIVE_INFINITY;
    default:
      return effect satisfies never;
  }
}

function isUnknown({ kind }: Effect): boolean {
  return kind === 'unknown-put' || kind === 'unknown-delete';
}

function classesOf(steps: readonly Step[]): UnknownClass[] {
  const classes = new Map<string, UnknownClass>();
  for (const { effect, call } of steps) {
    const name = JSON.stringify(effect);
    const found = classes.get(name);
    if (found === undefined) classes.set(name, { effect, calls: [call], used: 0 });
    else found.calls.push(call);
  }
  return [...classes.values()];
}

/** Orders steps by revision. At one revision, a change comes before observations. */
function hintOf(effect: Effect): number {
  switch (effect.kind) {
    case 'put':
      return effect.revision;
    case 'delete':
      return effect.existed === false ? effect.revision + 0.5 : effect.revision;
    case 'found':
    case 'not-found':
    case 'condition-failed':
      return effect.revision + 0.5;
    case 'unknown-put':
    case 'unknown-delete':
      return Number.POSITIVE_INFINITY;
    default:
      return effect satisfies never;
  }
}

/** Appends the number as two UTF-16 units. */
function pushNumber(units: number[], value: number): void {
  units.push(value >>> 16, value & 0xffff);
}
