/**
 * The history that clients recorded: one record per operation, with the times of its call and its
 * return on one monotonic clock.
 *
 * Invariants
 *   1. Every value is put by at most one operation. A write that is repeated with an idempotency
 *      key is one operation, from its first call to its last answer.
 *   2. 'not-applied' is recorded only if the service said so or nothing was sent.
 *   3. Every other operation without an answer is 'unknown'. It may take effect at any time after
 *      its call, or never.
 */

export type WriteCondition =
  { readonly kind: 'absent' } | { readonly kind: 'mod-revision'; readonly modRevision: number };

interface OperationBase {
  readonly client: number;
  readonly protocol: 'rest' | 'grpc';
  /** The gateway that answered, or the last one that was tried. */
  readonly gateway?: string;
  readonly key: string;
  /** When the client made the call, in milliseconds. */
  readonly call: number;
  /** When the client received the result or gave up. At least `call`. */
  readonly return: number;
  /** How often the request was sent. More than once only with an idempotency key. */
  readonly attempts?: number;
}

export interface PutOperation extends OperationBase {
  readonly kind: 'put';
  readonly value: string;
  readonly condition?: WriteCondition;
  readonly result: Written | ConditionFailed | NotApplied | Unknown;
}

export interface DeleteOperation extends OperationBase {
  readonly kind: 'delete';
  readonly condition?: WriteCondition;
  readonly result: Deleted | ConditionFailed | NotApplied | Unknown;
}

export interface GetOperation extends OperationBase {
  readonly kind: 'get';
  readonly result: Found | NotFound | NotApplied;
}

export type Operation = PutOperation | DeleteOperation | GetOperation;
export type History = readonly Operation[];

export interface Written {
  readonly kind: 'written';
  readonly version: number;
  readonly revision: number;
  /** Not every protocol returns this field. */
  readonly createRevision?: number;
}

export interface Deleted {
  readonly kind: 'deleted';
  /** Revision of the delete. If there was nothing to delete, that of the store. */
  readonly revision: number;
  /** Not every protocol returns this field. */
  readonly existed?: boolean;
}

export interface Found {
  readonly kind: 'found';
  readonly value: string;
  readonly version: number;
  readonly modRevision: number;
  readonly createRevision: number;
  /** Revision of the store at the read. */
  readonly revision: number;
}

export interface NotFound {
  readonly kind: 'not-found';
  readonly revision: number;
}

/**
 * A write without effect, with what it saw instead. Version and mod revision are 0 if the key does
 * not exist.
 */
export interface ConditionFailed {
  readonly kind: 'condition-failed';
  readonly version: number;
  readonly modRevision: number;
  readonly revision: number;
}

export interface NotApplied {
  readonly kind: 'not-applied';
  readonly code: string;
}

export interface Unknown {
  readonly kind: 'unknown';
  readonly code: string;
}

/** The input is not a valid history, so it cannot be checked. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError';
}

/** Throws `HistoryError` if the history breaks an invariant on which the checker relies. */
export function validateHistory(history: History): void {
  const values = new Set<string>();
  for (const [at, operation] of history.entries()) {
    const flaw = flawOf(operation);
    if (flaw !== undefined) throw new HistoryError(`operation ${at}: ${flaw}`);
    if (operation.kind !== 'put') continue;
    if (values.has(operation.value)) {
      throw new HistoryError(`operation ${at}: the value "${operation.value}" is put twice`);
    }
    values.add(operation.value);
  }
}

type Fields = Readonly<Record<string, unknown>>;

const RESULTS: Readonly<Record<string, readonly string[]>> = {
  put: ['written', 'condition-failed', 'not-applied', 'unknown'],
  delete: ['deleted', 'condition-failed', 'not-applied', 'unknown'],
  get: ['found', 'not-found', 'not-applied'],
};

const NUMBERS: Readonly<Record<string, readonly string[]>> = {
  written: ['version', 'revision'],
  deleted: ['revision'],
  found: ['version', 'modRevision', 'createRevision', 'revision'],
  'not-found': ['revision'],
  'condition-failed': ['version', 'modRevision', 'revision'],
};

function flawOf(value: unknown): string | undefined {
  if (!isFields(value)) return 'is no object';
  const { kind, key, call, result, condition } = value;
  if (typeof kind !== 'string' || !Object.hasOwn(RESULTS, kind)) return 'has no known kind';
  if (typeof key !== 'string') return 'has no key';
  if (typeof call !== 'number' || typeof value['return'] !== 'number') return 'has no times';
  if (!(call <= value['return'])) return 'returns before its call';
  if (kind === 'put' && typeof value['value'] !== 'string') return 'puts no value';
  if (!isFields(result) || typeof result['kind'] !== 'string') return 'has no result';
  if (!RESULTS[kind]?.includes(result['kind'])) return `cannot end as ${result['kind']}`;
  if (result['kind'] === 'condition-failed' && condition === undefined) {
    return 'failed a condition that it does not have';
  }
  const missing = NUMBERS[result['kind']]?.find((name) => !Number.isSafeInteger(result[name]));
  return missing === undefined ? undefined : `has a result without ${missing}`;
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}
