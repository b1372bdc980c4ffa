/**
 * Records where the history of a standby diverges from that of a source that has lost writes. The
 * source reuses the later revisions, so the standby's cursor no longer says which of the source's
 * writes were copied.
 *
 * The record is a local definition in JSON, and survives a promotion. Both functions throw
 * `FailureException`.
 */
import { Definitions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import type { MirrorState } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { REGION_PEER } from '../../apply/local-kinds.ts';
import { generationOf } from './roles.ts';
import { type MirrorClient, ORIGIN, TIMEOUT_MS } from './store.ts';

interface Stored {
  /**
   * The generation (block of revisions) in which the record was written. The store enters a new one
   * each time it starts to follow a source, which invalidates the record.
   */
  readonly generation: number;
  readonly commonRevision: number;
}

const ID = { kind: REGION_PEER, namespace: '', name: 'divergence' } as const;

/** The revision up to which a current or former standby is known to have the writes of its source. */
export async function commonRevisionOf(client: MirrorClient, state: MirrorState): Promise<number> {
  const found = orThrow(await new Definitions(client, ORIGIN.principal).get(ID, TIMEOUT_MS));
  const stored = found && (JSON.parse(decodeUtf8(found.body)) as Stored);
  if (stored?.generation !== generationOf(state.changedRevision)) return state.cursor;
  return Math.min(stored.commonRevision, state.cursor);
}

export async function rememberDivergence(
  client: MirrorClient,
  state: MirrorState,
  commonRevision: number,
): Promise<void> {
  if (commonRevision >= (await commonRevisionOf(client, state))) return;
  const stored: Stored = { generation: generationOf(state.changedRevision), commonRevision };
  const body = encodeUtf8(JSON.stringify(stored));
  orThrow(await new Definitions(client, ORIGIN.principal).set(ID, body, undefined, TIMEOUT_MS));
}
