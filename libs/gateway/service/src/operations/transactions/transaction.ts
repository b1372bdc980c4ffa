/**
 * `Transaction`: applies all of its changes or none. It has two forms. With `operations`, the
 * request fails unless all their conditions hold. With `compare`, either the `success` or the
 * `failure` branch runs, and a comparison that does not hold is no error.
 *
 * Both forms become the same command. In the first, the conditions become its comparisons, and
 * `operations` its `success` branch. In either form, `if_unchanged` adds comparisons, and the
 * request fails if an operation is rejected.
 */
import type { RangeCondition, TransactionOperation } from '@kvstore/api';
import { conditionFailed, type Failure, isFailure, refuse, withField } from '@kvstore/contract';
import {
  type Compare,
  type Operation,
  putOperation,
  type TransactionOutcome,
} from '@kvstore/state-machine';
import { phrase } from '@kvstore/std';
import { describeKeyState } from '../../kv/rejection.ts';
import { bytesOf, contentOf, namespaceOf, ttlOf } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';
import { compareOf } from './comparisons.ts';
import { describeChangedRange, rangeConditionOf } from './range-conditions.ts';
import { TransactionAnswer } from './transaction-answer.ts';
import { checkTransactionForm } from './transaction-form.ts';
import { executedOperations, needsSeparateRead, readLargeValues } from './transaction-results.ts';

export const transaction: Handler<'Transaction'> = async (request, context) => {
  const { kv, principal, timeoutMs } = context;
  const timeLeft = new TimeLeft(timeoutMs);
  checkTransactionForm(request);
  const { if_unchanged: ranges } = request;
  const isBranching = request.operations.length === 0;
  const conditions = conditionsOf(request.operations);
  const onSuccess = isBranching ? request.success : request.operations;
  const command = {
    kind: 'transaction' as const,
    namespace: namespaceOf(request),
    principal,
    message: request.message || undefined,
    idempotencyKey: request.idempotency_key || undefined,
    ranges: ranges.length === 0 ? undefined : ranges.map(rangeConditionOf),
    compares: isBranching
      ? request.compare.map((each, index) => compareOf(each, index, kv.featureLevel))
      : conditions.map((each) => each.compare),
    success: onSuccess.map(operationOf),
    failure: request.failure.map(operationOf),
  };
  const outcome = await kv.transact(command, timeoutMs);
  if (isFailure(outcome)) {
    // CONDITION_FAILED here is a rejected operation, such as an addition to a value that is not an
    // integer. Comparisons that do not hold are handled below. A transaction reports both with
    // status 409, instead of the usual 412.
    if (outcome.code === 'CONDITION_FAILED') return { ...outcome, http: HTTP_CONFLICT };
    return isBranching ? outcome : withFieldOfOperations(outcome, conditions);
  }
  const { succeeded, revision } = outcome;
  if (!succeeded && !isBranching) return conflictFailure(outcome, ranges, conditions);
  const executed = executedOperations(succeeded ? onSuccess : request.failure, outcome);
  if (executed.some(needsSeparateRead))
    await readLargeValues(executed, revision, command.namespace, context, timeLeft);
  return new TransactionAnswer(command.namespace, outcome, executed);
};

const HTTP_CONFLICT = 409;

/** A condition of one operation of the request. */
interface Condition {
  readonly operationIndex: number;
  readonly key: string;
  /** The condition's field name in the request. */
  readonly name: string;
  readonly compare: Compare;
}

function conditionsOf(operations: readonly TransactionOperation[]): readonly Condition[] {
  const all: Condition[] = [];
  operations.forEach(({ key, conditions }, index) => {
    for (const condition of conditions) {
      for (const [name, target] of CONDITION_TARGETS) {
        const given = condition[name];
        if (given === undefined) continue;
        const operand = typeof given === 'boolean' ? Number(given) : given;
        const compare = { key: bytesOf(key), relation: 'equal', target, operand } as Compare;
        all.push({ operationIndex: index, key, name, compare });
      }
    }
  });
  return all;
}

/** The checks see `operations` as the lists `success` and `compare`, and name the field so. */
function withFieldOfOperations(refusal: Failure, conditions: readonly Condition[]): Failure {
  const field = refusal.extra?.['field'];
  const parts = typeof field === 'string' ? /^(success|compare)\[(\d+)\](.*)/.exec(field) : null;
  if (parts === null) return refusal;
  const [, list, at, member] = parts;
  const index = list === 'compare' ? conditions[Number(at)]?.operationIndex : at;
  return withField(refusal, `operations[${index}]${member}`);
}

/** Maps each field of a condition to the attribute that it compares. */
const CONDITION_TARGETS = [
  ['if_version_match', 'version'],
  ['if_revision_match', 'mod-revision'],
  ['if_exists', 'exists'],
  ['if_value_match', 'value'],
] as const;

/** Builds the failure that lists the violated conditions, with the current state of their keys. */
function conflictFailure(
  { failed: failedCompares, revision }: TransactionOutcome,
  ranges: readonly RangeCondition[],
  conditions: readonly Condition[],
): Failure {
  const changedRanges = failedCompares.filter(({ place }) => place < ranges.length);
  const violations = failedCompares.flatMap(({ place, version, modRevision }) => {
    // Each condition became one comparison, and they follow the ranges.
    const condition = conditions[place - ranges.length];
    if (condition === undefined) return [];
    const { name, key } = condition;
    const actual = actualOf(name, version, modRevision);
    const current = { version, mod_revision: modRevision };
    return [{ operation: condition.operationIndex, key, condition: name, actual, ...current }];
  });
  const operationIndexes = violations.map(({ operation }) => operation).join(', ');
  const [changed] = changedRanges;
  const onlyViolation = violations.length === 1 ? violations[0] : undefined;
  const stateSuffix =
    onlyViolation === undefined
      ? ''
      : `: ${describeKeyState(onlyViolation.version, onlyViolation.mod_revision)}`;
  const cause =
    changed === undefined
      ? `a condition of operation ${operationIndexes} does not hold${stateSuffix}`
      : phrase`${describeChangedRange(ranges[changed.place] as RangeCondition, changed, revision)}. Read the range again`;
  const rangeDetails = changed && {
    failed_ranges: changedRanges.map(({ place, version, modRevision }) => ({
      range: place,
      count: version,
      mod_revision: modRevision,
    })),
  };
  return conditionFailed('mismatch', phrase`Nothing was changed: ${cause}.`, {
    extra: { failed: violations, ...rangeDetails, revision },
    http: HTTP_CONFLICT,
  });
}

/**
 * Returns the key's current value of the attribute that the condition `name` tests. The outcome
 * does not hold the key's value, so `if_value_match` reports the mod revision.
 */
function actualOf(name: string, version: number, modRevision: number): number | boolean {
  if (name === 'if_version_match') return version;
  return name === 'if_exists' ? version > 0 : modRevision;
}

function operationOf(operation: TransactionOperation, index: number): Operation {
  const key = bytesOf(operation.key);
  switch (operation.type) {
    case 'PUT':
      return putOperation(key, contentOf(operation));
    case 'DELETE':
      return { kind: 'delete', key };
    case 'GET':
      return { kind: 'get', key };
    case 'ADD':
      return { kind: 'add', key, by: operation.by, ttlMs: ttlOf(operation) };
    case 'OPERATION_TYPE_UNSPECIFIED':
      return refuse(`The type of operation ${index} is missing.`);
  }
}
