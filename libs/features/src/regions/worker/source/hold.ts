/**
 * A source retains history for a standby with a pull sink, called a hold, so the standby's lag is
 * covered by the metrics and alerts of sinks. All functions throw `FailureException`.
 */
import { isDeepStrictEqual } from 'node:util';
import { Definitions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import type { Revision } from '@kvstore/std';
import { holdName, isHoldName } from '../../../sinks/apply/hold-name.ts';
import { SINK_KIND } from '../../../sinks/apply/sink-body.ts';
import { cursorAfter } from '../../../sinks/worker/cursor.ts';
import { decodeSink, encodeSink, PULL, type Sink, sinkId } from '../../../sinks/worker/sink.ts';
import { isContactDue } from '../../../sinks/worker/standby-contact.ts';
import { caught, type MirrorClient, ORIGIN, TIMEOUT_MS } from '../mirror/store.ts';

const SETTINGS: Sink['settings'] = {
  namespace: '',
  prefix: '',
  destination: PULL,
  onGap: 'stop',
  reader: '',
  snapshot: false,
  after: '',
};

/** The sink of a standby. Gateways of earlier releases ignore `contact`, and drop it when they move the cursor. */
interface Hold extends Sink {
  readonly contact?: Contact;
}

/** What the source has learned from the last request of a standby. */
export interface Contact {
  /** The lineage of the source. A contact of an earlier lineage no longer counts. */
  readonly lineage: number;
  /** The feature level of the standby. */
  readonly level: number;
  /** The standby has writes that the source has lost, and the sinks were paused for that. */
  readonly provedRollback?: true;
}

export interface Standby {
  readonly cluster: string;
  readonly owner: Sink['owner'];
  readonly contact: Contact;
}

/** Holds the history after `revision`. The cursor of an active hold never moves back. */
export async function hold(
  client: MirrorClient,
  standby: Standby,
  revision: Revision,
): Promise<void> {
  const before = await findHold(client, standby);
  const isHeld = before?.mode === 'active' && before.cursor.revision >= revision;
  if (isHeld && isDeepStrictEqual(before.contact, standby.contact)) {
    // A refusal of this write, as on a full disk, must not stop the copy.
    if (isContactDue(before, client.logTimeMs))
      await caught(() => storeHold(client, standby, before));
    return;
  }
  await storeHold(client, standby, {
    mode: 'active',
    cursor: isHeld ? before.cursor : cursorAfter(revision),
  });
}

/** Returns the last revision that every standby has acknowledged, or undefined if there is no standby. */
export async function heldCursor(client: MirrorClient): Promise<number | undefined> {
  const holds = [...(await holdsByName(client)).values()];
  const cursors = holds.flatMap(({ mode, cursor }) => (mode === 'restored' ? [] : cursor.revision));
  return cursors.length === 0 ? undefined : Math.min(...cursors);
}

export async function holdsByName(client: MirrorClient): Promise<Map<string, Hold>> {
  const sinks = orThrow(await definitionsOf(client).list(SINK_KIND, TIMEOUT_MS));
  const holds = sinks.filter(({ id }) => isHoldName(id.name));
  return new Map(holds.map((found) => [found.id.name, decodeSink(found)]));
}

export async function findHold(
  client: MirrorClient,
  { cluster }: Standby,
): Promise<Hold | undefined> {
  const found = orThrow(await definitionsOf(client).get(sinkId(holdName(cluster)), TIMEOUT_MS));
  return found && decodeSink(found);
}

export async function storeHold(
  client: MirrorClient,
  { cluster, owner, contact }: Standby,
  { mode, cursor }: Pick<Sink, 'mode' | 'cursor'>,
): Promise<void> {
  const stored: Hold = {
    mode,
    cursor,
    settings: SETTINGS,
    owner,
    contact,
    contactAt: client.logTimeMs,
  };
  const id = sinkId(holdName(cluster));
  orThrow(await definitionsOf(client).set(id, encodeSink(stored), undefined, TIMEOUT_MS));
}

function definitionsOf(client: MirrorClient): Definitions {
  return new Definitions(client, ORIGIN.principal);
}
