/**
 * The cursors of all sinks, read from their definitions. A cursor is the revision up to which a
 * sink has delivered all changes.
 *
 * Invariant: the history after a cursor is not compacted while the sink's lag is within both limits
 * of `HOLD_MAX`, an age and a number of revisions.
 *
 * A standby uses a sink to retain the history that it has yet to copy. The age limit does not apply
 * to that sink: a primary that was down for days must still have the writes that were not copied.
 */
import { type Keyspace, MIRRORS_LEVEL } from '@kvstore/state-machine';
import { decodeUtf8, type LogTimeMs, type Revision } from '@kvstore/std';
import { isHoldName } from './hold-name.ts';
import { decodeSinkBody, HOLD_MAX, restoredSink, SINK_KIND, type SinkBody } from './sink-body.ts';

/** How far a sink is behind. */
export interface SinkLag extends Pick<SinkBody, 'mode' | 'cursor'> {
  readonly name: string;
  /** The number of revisions after the sink's cursor. */
  readonly revisions: number;
  /**
   * The log time of the first revision after the cursor. Undefined if there is none, or it is no
   * longer in history.
   */
  readonly since: LogTimeMs | undefined;
  /** Whether history has lost changes after the sink's cursor. */
  readonly hasGap: boolean;
}

export class SinkTable {
  readonly #keyspace: Keyspace;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** Reads the lag of every sink from the store, sorted by name. */
  get all(): readonly SinkLag[] {
    const { definitions, retention } = this.#keyspace;
    const { revision, oldest } = retention.retained;
    const stored = Array.from(definitions.ofKind(SINK_KIND), ({ id, body }) => {
      const { mode, cursor } = decodeSinkBody(body);
      return { name: id.name, mode, cursor };
    });
    return stored.map(({ name, mode, cursor }) => {
      const revisions = Math.max(revision - cursor, 0);
      const hasGap = cursor < oldest;
      const hasNext = revisions > 0 && !hasGap;
      const since = hasNext ? retention.timeOf((cursor + 1) as Revision) : undefined;
      return { name, mode, cursor, revisions, since, hasGap };
    });
  }

  /** The sinks whose receivers have lost events. Only for metrics: apply never reads the JSON part. */
  get namesWithReceiverLoss(): readonly string[] {
    return Array.from(this.#keyspace.definitions.ofKind(SINK_KIND), ({ id, body }) => {
      const sink = JSON.parse(decodeUtf8(decodeSinkBody(body).rest)) as object;
      return 'receiverLoss' in sink ? [id.name] : [];
    }).flat();
  }

  /**
   * The sinks that keep history from being compacted. A sink without `since` holds
   * nothing: it has either delivered everything, or already lost the history that it needs.
   */
  get holding(): readonly SinkLag[] {
    const { logTime, featureLevel } = this.#keyspace;
    return this.all.filter(({ name, revisions, since }) => {
      if (since === undefined || revisions > HOLD_MAX.revisions) return false;
      // A standby's sink is recognized by its name, which begins with `mirror-`.
      const isStandbySink = featureLevel >= MIRRORS_LEVEL && isHoldName(name);
      return isStandbySink || since >= logTime - HOLD_MAX.ageMs;
    });
  }

  heldRevisions(): readonly Revision[] {
    return this.holding.map(({ cursor }) => cursor);
  }

  /**
   * Called when all history was dropped. Sets every sink to the mode `restored`, which pauses the
   * sink until an operator resumes it.
   */
  pauseAll(): void {
    const { definitions } = this.#keyspace;
    const sinks = Array.from(definitions.ofKind(SINK_KIND), (sink) => ({
      sink,
      body: restoredSink(sink.body),
    }));
    for (const { sink, body } of sinks) definitions.set(sink.id, body, sink);
  }
}
