/** Reads the keys of a watched range at one revision. It needs the same permissions as the watch. */
import { boundsOf, followUp, type KvClient, type WatchRange } from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import type { Change, RangeQuery } from '@kvstore/state-machine';
import { assert, type Revision } from '@kvstore/std';

export interface SnapshotPage {
  readonly kind: 'page';
  readonly changes: readonly Change[];
  /** Where the next page begins. Undefined: this is the last one. */
  readonly resumeAt: Uint8Array | undefined;
}

const KEYS_MAX = 250;
/** A page with a single entry may be larger. */
const BYTES_MAX = 64 * 1024;
const TIMEOUT_MS = 5_000;
const EMPTY: SnapshotPage = { kind: 'page', changes: [], resumeAt: undefined };

export async function readSnapshotPage(
  client: KvClient,
  range: WatchRange,
  revision: Revision,
  resumeAt: Uint8Array | undefined,
): Promise<SnapshotPage | Failure> {
  if (revision === 0) return EMPTY;
  const { namespace } = range;
  if (range.kind === 'key') return readKey(client, namespace, range.key, revision);
  const query: RangeQuery = {
    kind: 'range',
    ...boundsOf(range),
    prefix: new Uint8Array(0),
    delimiter: undefined,
    reverse: false,
    give: 'entries',
    limit: KEYS_MAX,
    bytesMax: BYTES_MAX,
    // Why no log time: a key belongs to the view until the change that removes it.
    at: { revision, logTime: undefined },
    resumeAt,
  };
  const answer = await client.query(query, followUp(revision), TIMEOUT_MS);
  if (isFailure(answer)) return answer;
  const changes = answer.result.entries.map(({ key, record }) => {
    assert(record !== undefined, 'a listing of entries lacks a record');
    return { namespace, key, record };
  });
  return { kind: 'page', changes, resumeAt: answer.result.resumeAt };
}

/** A range of one key would need the permission to list. */
async function readKey(
  client: KvClient,
  namespace: string,
  key: Uint8Array,
  atRevision: Revision,
): Promise<SnapshotPage | Failure> {
  const found = await client.get(
    { namespace, key, atRevision, ...followUp(atRevision) },
    TIMEOUT_MS,
  );
  if (isFailure(found)) return found;
  if (found.kind === 'not-found') return EMPTY;
  return {
    kind: 'page',
    changes: [{ namespace, key, record: { ...found.entry, kind: 'value' } }],
    resumeAt: undefined,
  };
}
