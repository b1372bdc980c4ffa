/** What the callers of one seed did and were told. Times are those of `performance.now()`. */
import type { Compare, Seen, ToldStep, TransactionStep } from '@kvstore/testing';
import type { Need, Person } from './people.ts';
import type { State } from './rules/change-log.ts';
import type { ColorBounds, KeyBounds } from './selections.ts';

export class History {
  readonly calls: Call[] = [];
  readonly claims: Claim[] = [];
  readonly effects: CountedEffect[] = [];
  readonly handlers: Handler[] = [];
  /** How often each handler has run, by its id. */
  readonly runs = new Map<string, number>();
  readonly removals: JobRemoval[] = [];
  readonly appends: SampleAppend[] = [];
  readonly seriesReads: SeriesRead[] = [];
  readonly watches: RecordedWatch[] = [];
  /** The time before which each lease must not expire. */
  readonly leaseDeadlines = new Map<number, number>();
  /** Each person's last lease whose keys only that person may write. */
  readonly privateLeases = new Map<Person, number>();
  /** From the first fault until every caller has been served after the last one. */
  readonly faults: Period = { from: Infinity, to: Infinity };
  /** From this time on, only one caller works at a time. */
  aloneFrom = Infinity;
  readonly suspensions: Suspension[] = [];
  /** The paths of the fields that answered requests have set, such as `Put.conditions.exists`. */
  readonly usedFields = new Set<string>();
  /** Violations that were seen during the run. */
  readonly violations: Violation[] = [];

  #numbers = 0;

  /** Differs even between an action and its repetition. */
  nextNumber(): number {
    return ++this.#numbers;
  }

  countRun(id: string): void {
    this.runs.set(id, (this.runs.get(id) ?? 0) + 1);
  }
}

export interface Period {
  from: number;
  to: number;
}

/** A time in which `SUSPENDED_PERSON` had no rights in the shared folder. */
export interface Suspension {
  /** From the request that took the rights until the answer that gave them back. */
  readonly possible: Period;
  /** From the answer to the first request until the second one. */
  readonly certain: Period;
}

/** A call with all its retries, or an item of a batch. */
export interface Call {
  readonly caller: string;
  readonly person: Person;
  readonly name: string;
  /** What the revisions of its writes must have. */
  readonly author?: string | undefined;
  readonly message?: string | undefined;
  /** Shortened, for reports. */
  readonly request: string;
  readonly needs: readonly Need[];
  /** The codes that are answers to this call, such as `KEY_NOT_FOUND`. Claims check whether they are true. */
  readonly answerCodes: readonly string[];
  readonly call: number;
  readonly return: number;
  /** `OK`, or the code of the error. */
  readonly code: string;
  /** The shortened reply, or the message of the error. */
  readonly detail: string;
}

/** One atomic operation of a call, such as an item of a batch or a step of a range delete. */
export interface Claim {
  readonly call: Call;
  /** The keys that it uses. Undefined if they depend on the state; such an operation can only read or delete. */
  readonly keys?: readonly string[];
  /** The transaction that the operation amounts to in this state. */
  readonly plan: (before: State) => Plan;
  readonly answer: Answer | 'unknown' | 'refused';
  /** Whether the client may send this write in one transaction with others. */
  readonly mayBeBatched?: boolean;
  /** Whether the client may send one of several equal writes for all of them. */
  readonly mayBeMerged?: boolean;
  /** The amount of an increment that the client may add up with others. */
  readonly mergedAmount?: number;
}

/** Counters that these calls together raise to 1, all or none. */
export interface CountedEffect {
  readonly keys: readonly string[];
  readonly calls: readonly Call[];
  /** Whether the effect is allowed although all calls have failed with definite errors. */
  readonly mayOutliveErrors?: boolean;
}

/** A function that the client runs if one of these calls succeeds. */
export interface Handler {
  readonly id: string;
  readonly expectedRuns: number;
  readonly calls: readonly Call[];
}

/** A job for which `remove` has returned true. */
export interface JobRemoval {
  /** The key that its `complete` would raise, which also names its handler. */
  readonly effect: string;
  /** How often it had been claimed before. Infinity if the caller cannot know. */
  readonly claims: number;
  readonly calls: readonly Call[];
}

export interface SampleAppend {
  readonly call: Call;
  readonly series: string;
  readonly timeMs: number;
  /** Unique. */
  readonly value: number;
  /** Whether the caller has only `create` for the series. */
  readonly isCreation: boolean;
}

export interface SeriesRead {
  readonly call: Call;
  readonly series: string;
  readonly samples: readonly Pick<SampleAppend, 'timeMs' | 'value'>[];
}

export interface Plan {
  readonly compares?: readonly Compare[];
  readonly success?: readonly Step[];
  readonly failure?: readonly Step[];
}

export type Step = TransactionStep & { readonly expiry?: Expiry };

export type Expiry = 'keep' | { readonly lease?: number; readonly ttlSeconds?: number };

export interface Answer {
  readonly changed: boolean;
  /** Undefined if the interface does not return it. */
  readonly revision?: number | undefined;
  /** Set for a read that is not linearizable: the lowest revision that it may show. */
  readonly weakFrom?: number | undefined;
  /** Set for a read of a given revision, which shows an expired key until its removal. */
  readonly ignoresExpiry?: boolean;
  /** Whether the comparisons held. Default: true. */
  readonly succeeded?: boolean;
  readonly steps?: readonly ToldStep[];
  readonly deleted?: number;
  /** For what steps cannot express, such as a sum: says how the answer differs from this state. */
  readonly mismatch?: (state: State) => string | undefined;
}

export interface RecordedWatch {
  readonly caller: string;
  readonly person: Person;
  readonly query: WatchQuery;
  readonly messages: WatchMessage[];
  /** Set for a snapshot that the client reads by a listing, which hides keys that have expired. */
  readonly isListed?: boolean;
}

export interface WatchQuery {
  readonly prefix: string;
  /** Selects a part of the prefix. A live query of an index has none. */
  readonly part?: Required<KeyBounds> | { readonly key: string } | undefined;
  /** Makes it a live query in the order of colors. */
  readonly colors?: ColorBounds | undefined;
  /** Makes it a live query. */
  readonly color: string | undefined;
  /** Makes it a live query in the order of `create_revision`. */
  readonly isByCreation?: boolean;
  readonly window?: { readonly limit: number; readonly reverse: boolean } | undefined;
  /** Makes a view of the client with a window a paged one. Other watches ignore it. */
  readonly mayGrow?: boolean;
  readonly previous: boolean;
  /** Undefined to begin with a snapshot. */
  readonly fromRevision: number | undefined;
  /** A time whose revision is `fromRevision`. The watch names it until it has a message. */
  readonly time?: string | undefined;
  /** Asks for a snapshot in place of lost history, as a program does that has saved its position. */
  readonly mayStartOver?: boolean;
  /** Makes the client take the snapshot from `batches()`, and not from a view. */
  readonly isBatched?: boolean;
  /** The interval of progress messages, where the protocol lets the caller choose it. */
  readonly progressMs?: number | undefined;
}

export interface WatchMessage {
  readonly time: number;
  readonly revision: number;
  /** Whether the events are the whole result, and not the changes since the last message. */
  readonly isSnapshot: boolean;
  /** Set if a paged view was asked for more before this state, so that it may exceed its limit. */
  readonly hasGrown?: boolean | undefined;
  readonly events: readonly WatchedEvent[];
}

export interface WatchedEvent {
  readonly type: string;
  readonly key: string;
  readonly entry: Seen;
  readonly previous: Seen | undefined;
}

export interface Violation {
  readonly rule:
    | 'once'
    | 'definite-error'
    | 'rights'
    | 'watch'
    | 'progress'
    | 'quota'
    | 'history'
    | 'author'
    | 'fields';
  readonly reason: string;
  readonly calls: readonly Call[];
}

export function overlaps(period: Period, from: number, to: number): boolean {
  return from <= period.to && to >= period.from;
}
