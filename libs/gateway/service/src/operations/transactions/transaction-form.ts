/**
 * Checks the form of a transaction. Fields that an operation would not use are refused, not
 * ignored. Otherwise the client could lose a condition or a time to live without noticing. Throws
 * `FailureException`.
 */
import { hasNames, type TransactionOperation, type TransactionRequest } from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import { type Phrase, phrase } from '@kvstore/std';

/**
 * Text for error messages: the fields that each type of operation has besides its key. A missing
 * type is reported elsewhere.
 */
const ALLOWED_FIELDS = {
  PUT: phrase`value, {content_type}, {content_encoding}, {ttl_seconds}, tags, lease, {keep_ttl}`,
  DELETE: 'only a key',
  GET: 'only a key',
  ADD: phrase`by, {ttl_seconds}`,
} as const;

export function checkTransactionForm(request: TransactionRequest): void {
  const { operations, compare, success, failure: otherwise } = request;
  const isBranching = compare.length + success.length + otherwise.length > 0;
  const isPlain = operations.length > 0;
  const onlyChecksRanges = !isPlain && request.if_unchanged.length > 0;
  if (isPlain === isBranching && !onlyChecksRanges) {
    refuse('A transaction must have either operations, or compare with success and failure.');
  }
  checkList(operations, 'operations');
  checkList(success, 'success');
  checkList(otherwise, 'failure');
}

function checkList(operations: readonly TransactionOperation[], listName: string): void {
  operations.forEach((operation, index) => {
    const fault =
      unusedFieldFault(operation) ?? conditionFault(operation, listName === 'operations');
    if (fault !== undefined) refuse(phrase`${{ field: `${listName}[${index}]` }} has ${fault}.`);
  });
}

function unusedFieldFault(operation: TransactionOperation): Phrase | undefined {
  const { type, by } = operation;
  if (type === 'OPERATION_TYPE_UNSPECIFIED') return undefined;
  const putOnlyField = type === 'PUT' ? undefined : firstPutOnlyField(operation);
  const hasUnusedBy = type !== 'ADD' && by !== 0;
  const field = putOnlyField ?? (hasUnusedBy ? 'by' : undefined);
  return (
    field && phrase`${{ field }}, which ${type} does not accept: it takes ${ALLOWED_FIELDS[type]}`
  );
}

/**
 * Returns the name of the first put-only field that is set. As an exception, `ADD` may have
 * `ttl_seconds` too.
 */
function firstPutOnlyField(operation: TransactionOperation): string | undefined {
  if (operation.value.length > 0) return 'value';
  if (operation.content_type !== '') return 'content_type';
  if (operation.content_encoding !== '') return 'content_encoding';
  if (operation.ttl_seconds !== 0 && operation.type !== 'ADD') return 'ttl_seconds';
  if (operation.keep_ttl) return 'keep_ttl';
  if (hasNames(operation.tags)) return 'tags';
  return operation.lease === 0 ? undefined : 'lease';
}

/**
 * Returns the reason why an operation's conditions are invalid, if any. An empty condition is
 * refused because it is usually an accident: if a client sets the condition's only field to
 * undefined, `JSON.stringify` sends `{}`.
 */
function conditionFault(
  { conditions }: TransactionOperation,
  allowsConditions: boolean,
): string | undefined {
  if (conditions.length === 0) return undefined;
  if (!allowsConditions) return 'conditions: move them to compare';
  return conditions.some(isEmpty)
    ? 'an empty condition: set at least one of its fields'
    : undefined;
}

function isEmpty(condition: object): boolean {
  return Object.values(condition).every((value) => value === undefined);
}
