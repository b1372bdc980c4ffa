/**
 * Reads the holds. A hold makes a store (the "source") retain the history that a standby has yet to
 * copy. It is stored as a sink, whose cursor advances as the standby pulls the changes. All
 * functions throw `FailureException`.
 */
import { Definitions, type KvCluster } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import { isHoldName } from '../apply/hold-name.ts';
import { SINK_KIND } from '../apply/sink-body.ts';
import { decodeSink, type Sink } from './sink.ts';
import { silentStandbyText } from './standby-contact.ts';

export type HoldClient = Pick<
  KvCluster,
  'query' | 'write' | 'definitionKinds' | 'featureLevel' | 'logTimeMs'
>;

export const TIMEOUT_MS = 5_000;

/** The sink of a standby. */
export interface Hold extends Sink {
  readonly contact?: Contact;
}

/** The state of a standby, as of its last request to the source. */
export interface Contact {
  /**
   * The source's lineage at the time of the request. If the source has started over since, this
   * contact is ignored.
   */
  readonly lineage: number;
  /** The feature level of the standby. */
  readonly level: number;
  /**
   * Set if the standby has shown that the source was rolled back: the standby has writes that the
   * source has lost. The source's sinks were paused for that reason.
   */
  readonly provedRollback?: true;
}

export interface NamedContact extends Contact {
  /** The name of the standby's sink. */
  readonly name: string;
  /** A warning, if the standby has stopped asking for changes. */
  readonly silenceWarning: string | undefined;
}

/** Returns the last revision that every standby has acknowledged, or undefined if there is no standby. */
export async function lowestStandbyCursor(client: HoldClient): Promise<number | undefined> {
  const holds = [...(await holdsByName(client)).values()];
  // A hold in the mode 'restored' dates from before the store started over, so its cursor does not
  // count.
  const cursors = holds.flatMap(({ mode, cursor }) => (mode === 'restored' ? [] : cursor.revision));
  return cursors.length === 0 ? undefined : Math.min(...cursors);
}

/** Returns the last contact of each standby, except contacts from another lineage than `lineage`. */
export async function contactsOf(client: HoldClient, lineage: number): Promise<NamedContact[]> {
  const holds = [...(await holdsByName(client))];
  return holds.flatMap(([name, hold]) =>
    hold.contact?.lineage === lineage
      ? { ...hold.contact, name, silenceWarning: silentStandbyText(name, hold, client.logTimeMs) }
      : [],
  );
}

export async function holdsByName(client: HoldClient): Promise<Map<string, Hold>> {
  // 'mirror' is the principal under which the definitions are accessed.
  const sinks = orThrow(await new Definitions(client, 'mirror').list(SINK_KIND, TIMEOUT_MS));
  const holds = sinks.filter(({ id }) => isHoldName(id.name));
  return new Map(holds.map((found) => [found.id.name, decodeSink(found)]));
}
