/** What the two regions and the witness store, and what they learn from each other. */

/** As the mirror of the region has it. `copying`: a standby whose first copy is not complete. */
export type Role = 'primary' | 'standby' | 'copying' | 'demoted';

/**
 * It only moves forward.
 *   new          a standby, which promises; or a primary whose peer has not agreed yet
 *   taking-over  it promises no more, and waits for the promises of the old primary to expire
 *   established  every older primary is fenced
 *   yielded      a newer primary exists or may exist, so this generation never serves again
 */
export type Phase = 'new' | 'taking-over' | 'established' | 'yielded';

/** Which lock the regions use. */
export interface Binding {
  readonly lock: string;
  /** Counts the bindings, because the same lock may be bound again later. */
  readonly serial: number;
}

/** Stored by a region for one generation, and changed by compare-and-set. */
export interface FailoverState {
  readonly phase: Phase;
  /** Random name of the two regions. The first primary chooses it, and each standby copies it once. */
  readonly pair?: string | undefined;
  /** The timings of the first primary. They limit the options of every gateway, which may differ. */
  readonly times?: FailoverTimes | undefined;
  readonly binding?: Binding | undefined;
  /** The standby can take no other lock than the bound one. */
  readonly isConfirmed?: boolean | undefined;
  /** The turn of the region when it yielded. It is a primary in a later one only if an operator has promoted it since. */
  readonly yieldedTurn?: number | undefined;
  /** The highest generation that it has seen since it yielded. */
  readonly successor?: number | undefined;
}

export const BLANK: FailoverState = { phase: 'new' };

/** The result of a linearizable read. */
export interface Region {
  /** The id of its cluster, and of the one that it follows or has followed. Empty: none. */
  readonly cluster: string;
  readonly source: string;
  /** A standby has a higher generation than its source, and keeps it when it is promoted. */
  readonly generation: number;
  readonly role: Role;
  /** Rises with every change of the role. */
  readonly turn: number;
  readonly state: FailoverState;
  /** The version of the stored state. */
  readonly version: number;
}

/** What a gateway answers to the other region, from a read that began after the question. */
export interface Report extends Omit<Region, 'version' | 'turn'> {
  readonly isServing: boolean;
}

/** The value of the key at the witness. */
export interface Lock {
  readonly pair: string;
  /** New each time that the key is created. So a witness that has lost it has another lock. */
  readonly id: string;
  /** The generation of the holder. It never decreases. */
  readonly generation: number;
  /** The holder increments it while it serves. */
  readonly beat: number;
}

/** Undefined: no answer in time. */
export interface Answers {
  readonly peer: Report | undefined;
  readonly lock: Lock | 'missing' | undefined;
}

export interface FailoverTimes {
  /** How long a promise lasts, and how long a primary must be silent before it is replaced. */
  readonly promiseMs: number;
  /** Longer than a promise, by more than the rates of two clocks differ. */
  readonly waitMs: number;
}
