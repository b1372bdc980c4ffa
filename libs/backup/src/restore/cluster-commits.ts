/** Turns the steps of a restore into commands. Both functions return false if a condition fails. */
import type { Compare, Condition, Content, Operation } from '@kvstore/state-machine';
import { assert, revision } from '@kvstore/std';
import type { LiveKey } from '../scratch/live-keys.ts';
import {
  type ClusterCalls,
  KEY_WRITE_ORIGIN,
  RESTORE_ORIGIN,
  TIMEOUT_MS,
  uploadValue,
  write,
  writeIf,
} from './cluster-writes.ts';
import type { Commit, KeyWrite } from './restore-target.ts';

const EMPTY = new Uint8Array(0);
const ABSENT: readonly Condition[] = [{ kind: 'absent' }];

export async function commitKey(
  client: ClusterCalls,
  { namespace, keepsCreation }: Commit,
  { key, revision: expected, restored }: KeyWrite,
): Promise<boolean> {
  const target = { ...KEY_WRITE_ORIGIN, namespace, key, conditions: conditionsOf(expected) };
  if (restored === undefined)
    return (await writeIf(client, { kind: 'delete', ...target }, 'deleted')) !== undefined;
  const { value, bytes } = restored;
  const put = { ...target, ...contentOf(restored, keepsCreation) };
  if (value instanceof Uint8Array)
    return (await writeIf(client, { kind: 'put', ...put, value }, 'put')) !== undefined;
  const uploaded = await uploadValue(client, target, value, bytes);
  if (uploaded === undefined) return false;
  const finalWrite = { kind: 'put-upload', ...put, ...uploaded } as const;
  if ((await writeIf(client, finalWrite, 'put')) !== undefined) return true;
  await discard(client, namespace, [uploaded.chunks.upload]);
  return false;
}

export async function commitTransaction(
  client: ClusterCalls,
  { namespace, writes, inlineBytes, keepsCreation }: Commit,
): Promise<boolean> {
  const success: Operation[] = [];
  const uploads: number[] = [];
  let room = inlineBytes;
  for (const { key, action, revision: expected, restored } of writes) {
    if (action === 'delete') success.push({ kind: 'delete', key });
    if (action !== 'put') continue;
    assert(restored !== undefined, 'a put must have its key of the backup');
    const content = contentOf(restored, keepsCreation);
    const { value, bytes } = restored;
    if (value instanceof Uint8Array && bytes <= room) {
      room -= bytes;
      success.push({ kind: 'put', key, ...content, value });
      continue;
    }
    const target = { namespace, key, conditions: conditionsOf(expected) };
    const uploaded = await uploadValue(
      client,
      target,
      value instanceof Uint8Array ? [value] : value,
      bytes,
    );
    if (uploaded === undefined) {
      await discard(client, namespace, uploads);
      return false;
    }
    uploads.push(uploaded.chunks.upload);
    success.push({ kind: 'put', key, ...content, uploaded });
  }
  const compares = writes.map(({ key, revision: operand }): Compare => {
    return { key, target: 'mod-revision', relation: 'equal', operand };
  });
  const request = { ...KEY_WRITE_ORIGIN, namespace, compares, success, failure: [] };
  return (await write(client, { kind: 'transaction', ...request }, 'transaction')).succeeded;
}

/** Staged uploads count towards quotas, so a retry needs their room. */
async function discard(client: ClusterCalls, namespace: string, uploads: readonly number[]) {
  for (const upload of uploads)
    await client.write(
      { kind: 'upload-discard', ...RESTORE_ORIGIN, namespace, upload },
      TIMEOUT_MS,
    );
}

function conditionsOf(expected: number): readonly Condition[] {
  return expected === 0 ? ABSENT : [{ kind: 'mod-revision-in', revisions: [revision(expected)] }];
}

/** The caller adds the value, unless it is uploaded. */
function contentOf(restored: LiveKey, keepsCreation: boolean): Content {
  const { contentType, tags, contentEncoding } = restored;
  const keptCreateRevision = keepsCreation ? restored.createRevision : undefined;
  return {
    value: EMPTY,
    contentType,
    tags,
    contentEncoding,
    ttlMs: undefined,
    restored,
    keptCreateRevision,
  };
}
