/**
 * Records the last revision that a standby has in common with a source that has lost writes.
 *
 * Normally the standby's cursor says how far it has copied the source. But suppose that the cursor
 * is 100, and the source falls back to revision 90. The source then reuses 91 to 100 for new
 * writes, which the standby does not have. This module records 90.
 *
 * The record is a definition in JSON that mirrors do not copy. The standby keeps it when it is
 * promoted to primary. The exported functions throw `FailureException`.
 */
import { Definitions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import type { MirrorState } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { REGION_PEER } from '../../apply/local-kinds.ts';
import { generationOf } from '../../apply/generations.ts';
import { type MirrorClient, ORIGIN, TIMEOUT_MS } from './store.ts';

interface Stored {
  /**
   * The generation (block of revisions) in which this store took the role that it had when it wrote
   * the record. A promotion by itself keeps the generation. But the store enters a new one each
   * time it starts to follow a source, and the record is then ignored.
   */
  readonly generation: number;
  readonly commonRevision: number;
}

const ID = { kind: REGION_PEER, namespace: '', name: 'divergence' } as const;

/** The revision up to which a current or former standby is known to have the writes of its source. */
export async function commonRevisionOf(client: MirrorClient, state: MirrorState): Promise<number> {
  const found = orThrow(await new Definitions(client, ORIGIN.principal).get(ID, TIMEOUT_MS));
  const stored = found && (JSON.parse(decodeUtf8(found.body)) as Stored);
  // Without a record of this generation, no divergence is known.
  if (stored?.generation !== generationOfRole(state)) return state.cursor;
  return Math.min(stored.commonRevision, state.cursor);
}

/** `changedRevision` is the revision at which this store took its current role. */
function generationOfRole({ changedRevision }: MirrorState): number {
  return generationOf(changedRevision);
}

/** Lowers the common revision. Does nothing if the known one is already as low. */
export async function rememberDivergence(
  client: MirrorClient,
  state: MirrorState,
  commonRevision: number,
): Promise<void> {
  if (commonRevision >= (await commonRevisionOf(client, state))) return;
  const stored: Stored = { generation: generationOfRole(state), commonRevision };
  const body = encodeUtf8(JSON.stringify(stored));
  orThrow(await new Definitions(client, ORIGIN.principal).set(ID, body, undefined, TIMEOUT_MS));
}
