/** A source holds history for a standby by a pull sink, so its lag has the metrics and alerts of sinks. */
import { Definitions } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import { holdName, isHoldName, SINK_KIND } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { cursorAfter } from '../../../sinks/worker/cursor.ts';
import { decodeSink, encodeSink, PULL, type Sink, sinkId } from '../../../sinks/worker/sink.ts';
import { type MirrorClient, ORIGIN, TIMEOUT_MS } from '../mirror/store.ts';

const SETTINGS: Sink['settings'] = {
  namespace: '',
  prefix: '',
  destination: PULL,
  onGap: 'stop',
  reader: '',
  snapshot: false,
  after: '',
};

/** Throws `FailureException`. */
export async function hold(
  client: MirrorClient,
  standby: string,
  revision: Revision,
  owner: Sink['owner'],
): Promise<void> {
  const definitions = new Definitions(client, ORIGIN.principal);
  const id = sinkId(holdName(standby));
  const found = await definitions.get(id, TIMEOUT_MS);
  const before = found && decodeSink(orThrow(found));
  if (before?.mode === 'active' && before.cursor.revision >= revision) return;
  const sink: Sink = { mode: 'active', cursor: cursorAfter(revision), settings: SETTINGS, owner };
  orThrow(await definitions.set(id, encodeSink(sink), undefined, TIMEOUT_MS));
}

/** Every standby has acknowledged the revisions up to this one. Undefined: there is none. Throws `FailureException`. */
export async function heldCursor(client: MirrorClient): Promise<number | undefined> {
  const sinks = orThrow(
    await new Definitions(client, ORIGIN.principal).list(SINK_KIND, TIMEOUT_MS),
  );
  const holds = sinks.filter(({ id }) => isHoldName(id.name)).map(decodeSink);
  const cursors = holds.flatMap(({ mode, cursor }) => (mode === 'restored' ? [] : cursor.revision));
  return cursors.length === 0 ? undefined : Math.min(...cursors);
}
