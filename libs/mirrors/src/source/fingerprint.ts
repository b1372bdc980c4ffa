/**
 * A fingerprint is `<revision>.<its log time>`. A store that starts from an older copy of its disk uses revisions a
 * second time, and at later times. So it can tell that a mirror has another history, however much was written since.
 */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { isCount, type Revision } from '@kvstore/std';
import { isFailure, type MirrorClient, must, NOTHING, TIMEOUT_MS, timeOf } from '../store.ts';

/** Undefined: the revision is compacted. Throws `FailureException`. */
export async function fingerprintAt(
  client: MirrorClient,
  revision: Revision,
): Promise<string | undefined> {
  if (revision === 0) return undefined;
  const at = { revision, taken: 0 };
  const query = {
    kind: 'changes',
    namespace: '',
    from: NOTHING,
    to: undefined,
    bytesMax: 0,
    at,
  } as const;
  const answer = await client.query(query, LINEARIZABLE, TIMEOUT_MS);
  if (isFailure(answer) && answer.code === 'REVISION_COMPACTED') return undefined;
  const record = must(answer).result.changes[0]?.record;
  // A step of an index build changes no key.
  if (record?.modRevision !== revision) return `${revision}.0`;
  return `${revision}.${timeOf(record)}`;
}

/** Whether it is known to be of another history than this store's. Throws `FailureException`. */
export async function isForeign(
  client: MirrorClient,
  fingerprint: string,
  present: Revision,
): Promise<boolean> {
  if (fingerprint === '') return false;
  const revision = Number.parseInt(fingerprint, 10);
  if (!isCount(revision) || revision > present) return true;
  const own = await fingerprintAt(client, revision as Revision);
  return own !== undefined && own !== fingerprint;
}
