/**
 * Reads past changes for a live query (a watch on the result of an index query) that is catching
 * up. The storage returns only the changes that concern the query.
 */
import { conditionFailed, type Failure, failure, isFailure } from '@kvstore/contract';
import type { ChangesQuery, IndexBuild, IndexChangesQuery } from '@kvstore/state-machine';
import { LINEARIZABLE, type QueryAnswer, type QueryOptions } from '../../kv-cluster.ts';
import type { ChangeSource } from '../change-source.ts';
import { type IndexMatch, matchedChange } from './index-match.ts';

export async function readMatchingChanges(
  source: ChangeSource,
  match: IndexMatch,
  changes: ChangesQuery,
  options: QueryOptions,
  timeoutMs: number,
): Promise<QueryAnswer<ChangesQuery>> {
  const { build } = match.index;
  // `readyAt` is the revision at which the index became ready. Only changes after that revision can
  // be watched.
  if (changes.at !== undefined && changes.at.revision <= build.readyAt)
    return indexBuiltLater(build);
  const query: IndexChangesQuery = { kind: 'index-changes', build, terms: match.terms, changes };
  const answer = await source.query(query, options, timeoutMs);
  if (isFailure(answer)) return answer;
  const { page } = answer.result;
  if (page !== undefined) {
    const matched = page.changes.map((change) => matchedChange(match, change));
    return { ...answer, result: { next: page.next, changes: matched } };
  }
  // A missing `page` means that this storage does not know the index. But creating an index does
  // not advance the revision, so a storage at the right revision may not know a new index yet. Only
  // a linearizable read proves that the index is gone.
  if (options.consistency.kind === 'linearizable') return indexRemoved(build);
  return readMatchingChanges(source, match, changes, LINEARIZABLE, timeoutMs);
}

function indexBuiltLater({ name, readyAt }: IndexBuild): Failure {
  const detail = `The index ${name} was built later: it can be watched from revision ${readyAt} on. Query it, and watch from the revision of the result.`;
  return failure('REVISION_COMPACTED', detail, { extra: { oldest: readyAt } });
}

function indexRemoved({ name }: IndexBuild): Failure {
  const detail = `The index ${name} was removed or rebuilt. Start a new watch when it is ready again.`;
  return conditionFailed('index-removed', detail, { extra: { state: 'removed' } });
}
