/** The model of a store: what was acknowledged, and who may read it. It knows nothing of backups. */

export interface Value {
  readonly value: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly hasTtl: boolean;
  readonly lease: number | undefined;
}

/** Values by `namespace key`. */
export type Keys = ReadonlyMap<string, Value>;

export interface State {
  readonly keys: Keys;
  /** The user names. If empty, the store is open. */
  readonly users: readonly string[];
  readonly retentionSeconds: number;
  /** A unique index on the tag `term` of the keys in `RULED`. */
  readonly hasIndex: boolean;
  /** The quota of keys in `RULED`. */
  readonly keysMax: number | undefined;
}

/** A state that a restore can be asked for. */
export interface Point {
  readonly state: State;
  readonly revision: number;
  readonly timeMs: number;
}

export interface Range {
  readonly namespace: string;
  readonly prefix: string;
}

/** The namespace that may have an index and a quota. */
export const RULED = 'other';

export const EMPTY: State = {
  keys: new Map(),
  users: [],
  retentionSeconds: 86_400,
  hasIndex: false,
  keysMax: undefined,
};

export const idOf = (namespace: string, key: string): string => `${namespace} ${key}`;

export function withKey(state: State, id: string, value: Value | undefined): State {
  const keys = new Map(state.keys);
  if (value === undefined) keys.delete(id);
  else keys.set(id, value);
  return { ...state, keys };
}

export function withoutLease(state: State, lease: number): State {
  return { ...state, keys: filter(state.keys, (_, value) => value.lease !== lease) };
}

/**
 * The state after a restore into a new store. Leased keys are left out, because leases belong to
 * the old store's clients.
 */
export function restoredWhole(past: State): State {
  return { ...past, keys: filter(past.keys, (_, { lease }) => lease === undefined) };
}

/** The state after a restore of a range. Keys outside the range stay. */
export function restoredRange(present: State, past: State, { namespace, prefix }: Range): State {
  const isInRange = (id: string): boolean => id.startsWith(idOf(namespace, prefix));
  const back = filter(restoredInPlace(present, past).keys, isInRange);
  const kept = filter(present.keys, (id) => !isInRange(id));
  return { ...present, keys: new Map([...back, ...kept]) };
}

/**
 * The state after a restore into a running store, which keeps its settings and rules, and the keys
 * that have a lease in either state. A key without a time to live does not get one back.
 */
export function restoredInPlace(present: State, past: State): State {
  const back = Array.from(restoredWhole(past).keys, ([id, value]) => {
    const hasTtl = value.hasTtl && (present.keys.get(id)?.hasTtl ?? true);
    return [id, { ...value, hasTtl }] as const;
  });
  const leased = filter(
    present.keys,
    (id, { lease }) => (lease ?? past.keys.get(id)?.lease) !== undefined,
  );
  return { ...present, keys: new Map([...back, ...leased]) };
}

export function ruledValues({ keys }: State): readonly Value[] {
  return [...filter(keys, (id) => id.startsWith(idOf(RULED, ''))).values()];
}

/** The codes of the rules that a state breaks. */
export function breachesOf(state: State): readonly string[] {
  const values = ruledValues(state);
  const terms = values.flatMap(({ tags }) => tags['term'] ?? []);
  return [
    ...(state.hasIndex && new Set(terms).size < terms.length ? ['UNIQUE_VIOLATION'] : []),
    ...(values.length > (state.keysMax ?? Infinity) ? ['QUOTA_EXCEEDED'] : []),
  ];
}

function filter(keys: Keys, isKept: (id: string, value: Value) => boolean): Keys {
  return new Map([...keys].filter(([id, value]) => isKept(id, value)));
}
