/**
 * A simple reference store that answers each operation. The checker for several keys is compared
 * with it and shares no code with it.
 */
import type { WriteCondition } from './history.ts';
import type {
  AnyOperation,
  Compare,
  Listed,
  StepResult,
  TransactionOperation,
  TransactionStep,
} from './several-keys.ts';

export interface Stored {
  readonly value: string;
  readonly version: number;
  readonly modRevision: number;
  readonly createRevision: number;
}

export type State = ReadonlyMap<string, Stored>;

export interface Answer {
  /** The state afterwards, which is the same object if nothing has changed. */
  readonly after: State;
  readonly result: AnyOperation['result'];
}

/** The answer at this revision, and the state of the store afterwards. */
export function answer(state: State, operation: AnyOperation, revision: number): Answer {
  switch (operation.kind) {
    case 'get': {
      const stored = state.get(operation.key);
      const result = stored
        ? { kind: 'found' as const, ...stored }
        : { kind: 'not-found' as const };
      return { after: state, result: { ...result, revision } };
    }
    case 'put':
    case 'delete': {
      const { key, condition } = operation;
      const before = state.get(key);
      if (!isMet(condition, before)) {
        const { version, modRevision } = before ?? { version: 0, modRevision: 0 };
        const result = { kind: 'condition-failed' as const, version, modRevision, revision };
        return { after: state, result };
      }
      if (operation.kind === 'delete') {
        const existed = before !== undefined;
        return { after: without(state, [key]), result: { kind: 'deleted', revision, existed } };
      }
      const after = withValue(state, key, operation.value, revision);
      const { version, createRevision } = after.get(key) as Stored;
      return { after, result: { kind: 'written', version, revision, createRevision } };
    }
    case 'transaction':
      return carryOut(state, operation, revision);
    case 'range': {
      const entries = [...state].filter(([key]) => isWithin(operation, key));
      const listed = entries.map(([key, stored]) => ({ key, ...stored }));
      return { after: state, result: { kind: 'listed', revision, entries: sorted(listed) } };
    }
    case 'delete-range': {
      const keys = [...state.keys()].filter((key) => isWithin(operation, key));
      const result = { kind: 'range-deleted' as const, revision, deleted: keys.length };
      return { after: without(state, keys), result };
    }
    default:
      return operation satisfies never;
  }
}

function carryOut(
  before: State,
  { compares, success, failure }: TransactionOperation,
  revision: number,
): Answer {
  const failed = compares.flatMap((compare, place) => {
    const stored = before.get(compare.key);
    if (isTrue(compare, stored)) return [];
    return [{ place, version: stored?.version ?? 0, modRevision: stored?.modRevision ?? 0 }];
  });
  let after = before;
  const results: StepResult[] = [];
  for (const step of failed.length === 0 ? success : failure) {
    const done = takeStep(after, step, revision);
    if (done === undefined) {
      return { after: before, result: { kind: 'not-applied', code: 'CONDITION_FAILED' } };
    }
    after = done.after;
    results.push(done.result);
  }
  const succeeded = failed.length === 0;
  return { after, result: { kind: 'carried-out', revision, succeeded, failed, results } };
}

function takeStep(
  state: State,
  step: TransactionStep,
  revision: number,
): { readonly after: State; readonly result: StepResult } | undefined {
  const { kind, key } = step;
  const before = state.get(key);
  if (kind === 'get')
    return { after: state, result: { kind: 'got', ...(before ?? { modRevision: 0 }) } };
  if (kind === 'delete') {
    return {
      after: without(state, [key]),
      result: { kind: 'deleted', existed: before !== undefined },
    };
  }
  const sum = kind === 'add' ? Number(before?.value ?? 0) + step.by : 0;
  if (Number.isNaN(sum)) return undefined;
  const after = withValue(state, key, kind === 'put' ? step.value : String(sum), revision);
  const { version, createRevision } = after.get(key) as Stored;
  const written = { version, createRevision };
  if (kind === 'put') return { after, result: { kind, ...written } };
  return { after, result: { kind: 'added', value: sum, ...written } };
}

function withValue(state: State, key: string, value: string, modRevision: number): State {
  const { version = 0, createRevision = modRevision } = state.get(key) ?? {};
  return new Map(state).set(key, { value, version: version + 1, modRevision, createRevision });
}

function without(state: State, keys: readonly string[]): State {
  if (!keys.some((key) => state.has(key))) return state;
  return new Map([...state].filter(([key]) => !keys.includes(key)));
}

function isWithin(
  { from, to }: { readonly from: string; readonly to: string },
  key: string,
): boolean {
  return key >= from && key < to;
}

function sorted(entries: Listed['entries']): Listed['entries'] {
  return entries.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

export function isMet(condition: WriteCondition | undefined, stored: Stored | undefined): boolean {
  if (condition === undefined) return true;
  if (condition.kind === 'absent') return stored === undefined;
  return stored?.modRevision === condition.modRevision;
}

function isTrue({ target, relation, operand }: Compare, stored: Stored | undefined): boolean {
  if (target === 'value' && stored === undefined) return false;
  const has = {
    value: stored?.value,
    decimal: Number(stored?.value),
    version: stored?.version ?? 0,
    'mod-revision': stored?.modRevision ?? 0,
    'create-revision': stored?.createRevision ?? 0,
    exists: stored === undefined ? 0 : 1,
  };
  return (has[target] === operand) === (relation === 'equal');
}
