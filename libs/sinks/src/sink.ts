/**
 * A sink as it is stored: a definition whose body has the header of `sink-cursors.ts`, which apply
 * reads, and then JSON. Every change of it is a compare-and-set.
 */
import {
  decodeSinkBody,
  type DefinitionId,
  encodeSinkBody,
  type FoundDefinition,
  SINK_KIND,
  type SinkBody,
} from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8, type Revision } from '@kvstore/std';
import { type Cursor, snapshotAt } from './cursor.ts';
import type { FeedRange } from './feed.ts';

/** In place of a destination: its reader moves the cursor. */
export const PULL = 'pull';

export interface Sink {
  readonly mode: SinkBody['mode'];
  readonly cursor: Cursor;
  readonly settings: SinkSettings;
  readonly owner: Owner;
  /** Why the last delivery failed. */
  readonly problem?: Problem | undefined;
  /** Unix time in milliseconds. */
  readonly resyncedAt?: number | undefined;
}

/** What it was added with. They never change. */
export interface SinkSettings extends FeedRange {
  readonly destination: string;
  readonly onGap: 'stop' | 'resync';
  /** Empty: none. */
  readonly reader: string;
  readonly snapshot: boolean;
  readonly after: string;
}

/** Who has added or last resumed it, as the access rules know callers. */
export interface Owner {
  readonly principal: string;
}

export interface Problem {
  readonly state: 'failing' | 'blocked' | 'denied';
  readonly detail: string;
}

export function sinkId(name: string): DefinitionId {
  return { kind: SINK_KIND, namespace: '', name };
}

export function encodeSink({ mode, ...others }: Sink): Uint8Array {
  const rest = encodeUtf8(JSON.stringify(others));
  return encodeSinkBody({ mode, cursor: others.cursor.revision, rest });
}

export function decodeSink({ body }: FoundDefinition): Sink {
  const { mode, rest } = decodeSinkBody(body);
  return { ...(JSON.parse(decodeUtf8(rest)) as Omit<Sink, 'mode'>), mode };
}

/** Whether changes after its cursor are gone. `oldest`: the oldest revision that can be read. */
export function hasGap({ cursor }: Pick<Sink, 'cursor'>, oldest: Revision): boolean {
  return cursor.revision < oldest;
}

/** Begins again, with `reset` and the keys as of `revision`. */
export function resynced(sink: Sink, revision: Revision, nowMs: number): Sink {
  return { ...sink, cursor: snapshotAt(revision), resyncedAt: Math.floor(nowMs) };
}
