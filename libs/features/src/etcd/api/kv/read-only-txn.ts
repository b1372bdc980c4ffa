/** A Txn without writes bypasses the log: the gateway evaluates its compares at one revision. */
import { type Branch, type SpanCompare, spanCompareHolds } from '@kvstore/state-machine';
import type { TxnRequest } from '../messages.ts';
import type { History } from '../watch/watch-source.ts';
import { checkReadable } from './history.ts';
import type { RequestReader, Row } from './reads.ts';
import { NO_BYTES } from './span.ts';
import type { Decision } from './txn-answer.ts';

/**
 * Whether the Txn has operations, and all of them are range reads with etcd's `serializable` flag,
 * which permits stale results.
 */
export function isSerializable({ success, failure }: TxnRequest): boolean {
  const all = [...success, ...failure];
  return all.length > 0 && all.every((each) => each.request_range?.serializable);
}

/** Evaluates the compares and records which branches are taken. Throws `FailureException`. */
export async function decideReadOnlyTxn(
  root: Branch,
  history: History,
  reads: RequestReader,
): Promise<Decision> {
  // The state before the Txn is the present state, because the Txn writes nothing.
  const before = { revision: history.currentRevision, logTime: undefined };
  const branches: boolean[] = [];
  // Appends the result of one Txn's compares to `branches`, and recurses into the nested Txns of
  // the chosen side. Ranges are not read here: only their revisions are checked.
  const evaluateBranch = async ({ compares, success, failure }: Branch): Promise<void> => {
    let succeeded = true;
    for (const compare of compares) succeeded &&= await compareHoldsForSpan(compare, before, reads);
    branches.push(succeeded);
    for (const operation of succeeded ? success : failure) {
      if (operation.kind === 'branch') await evaluateBranch(operation);
      else if (operation.kind === 'range') checkReadable(operation.revision, history);
    }
  };
  await evaluateBranch(root);
  return { before, revision: history.currentRevision, branches, deleted: [] };
}

/**
 * Whether the compare is true for every key in its range. An empty range is compared as one missing
 * key.
 */
async function compareHoldsForSpan(
  compare: SpanCompare,
  at: Decision['before'],
  reads: RequestReader,
): Promise<boolean> {
  // `give` selects what is read for each key: 'entries' includes the value, and 'attributes' does
  // not.
  const give = compare.target === 'value' ? 'entries' : 'attributes';
  let isEmpty = true;
  for await (const { rows } of reads.pages(compare, at, {
    give,
    reverse: false,
    limit: Infinity,
  })) {
    if (rows.length > 0) isEmpty = false;
    for await (const row of give === 'entries' ? reads.eachWithValue(rows) : rows) {
      if (!compareHoldsForRow(compare, row)) return false;
    }
  }
  if (isEmpty) return spanCompareHolds(compare, undefined, () => NO_BYTES);
  return true;
}

function compareHoldsForRow(compare: SpanCompare, row: Row): boolean {
  const { mod_revision: modRevision, create_revision: createRevision, version, lease } = row;
  // A row has its lease's etcd id, which the state machine calls `leaseAlias`.
  const subject = { modRevision, createRevision, version, leaseAlias: lease };
  return spanCompareHolds(compare, subject, () => row.value);
}
