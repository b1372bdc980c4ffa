/**
 * Long-polls the gateway's preferred storage (its home) for the next changes to any key. The
 * gateway's watchers share this one read. The storage answers as soon as it has a change, or when
 * the wait time is over.
 */
import {
  type Bus,
  BusError,
  decodeQueryReply,
  encodeQueryRequest,
  type FrameCodec,
  FrameKind,
  openQueryReply,
  type QueryReply,
  ReadStatus,
  StorageOperation,
  type Subjects,
} from '@kvstore/contract';
import { type ChangePosition, type ChangesQuery, decodeResult } from '@kvstore/state-machine';
import { DecodeError, logIndex, type NodeId } from '@kvstore/std';
import type { AccessView } from './access-view.ts';
import type { Routing } from './routing.ts';
import type { NextChanges } from './watch/change-source.ts';

export interface ChangeRequestsOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly routing: Routing;
  readonly access: AccessView;
}

const EMPTY = new Uint8Array(0);
const BYTES_MAX = 384 * 1024;
/** Allowance for the reply's transit, added to the storage's wait time. */
const REPLY_MS = 250;

export class ChangeRequests {
  readonly #options: ChangeRequestsOptions;

  constructor(options: ChangeRequestsOptions) {
    this.#options = options;
  }

  async next(at: ChangePosition, waitMs: number): Promise<NextChanges> {
    const { routing } = this.#options;
    const { home } = routing;
    if (home === undefined) return { kind: 'failed' };
    const next = await this.#ask(home, at, waitMs);
    if (next === undefined) routing.recordFailure(home);
    else routing.recordSuccess(home);
    return next ?? { kind: 'failed' };
  }

  /** Returns undefined if the storage did not answer. */
  async #ask(home: NodeId, at: ChangePosition, waitMs: number): Promise<NextChanges | undefined> {
    const { bus, frames, subjects, routing, access } = this.#options;
    // An empty namespace selects all keys of all namespaces.
    const query: ChangesQuery = {
      kind: 'changes',
      namespace: '',
      from: EMPTY,
      to: undefined,
      at,
      bytesMax: BYTES_MAX,
    };
    // `minRevision` makes this a long poll: the storage waits up to `waitMs` until it has reached
    // the revision of the next change. No particular log index is required.
    const body = encodeQueryRequest({
      minIndex: logIndex(0),
      minRevision: at.revision,
      waitMs,
      query,
    });
    const frame = frames.seal(FrameKind.query, routing.term, body);
    const subject = subjects.storage(home, StorageOperation.read);
    try {
      const answer = await bus.request(subject, frame, waitMs + REPLY_MS);
      const opened = openQueryReply(frames, answer);
      // `accessRevision` is the revision of the storage's access rules. Catch up with it even if
      // there are no changes, so that watches that lost their permission are closed.
      if (opened !== undefined && opened.accessRevision > access.revision) {
        await access.waitForRevision(opened.accessRevision);
      }
      return opened && nextOf(decodeQueryReply(opened.body));
    } catch (error) {
      if (error instanceof BusError || error instanceof DecodeError) return undefined;
      throw error;
    }
  }
}

/** Throws `DecodeError`. */
function nextOf({ status, revision, result: bytes }: QueryReply): NextChanges {
  if (status === ReadStatus.overloaded) return { kind: 'failed' };
  // The storage hit an error while reading the changes. `unreadable` makes each watcher read its
  // own key range separately, so that only the watchers whose range causes the error are closed.
  if (status === ReadStatus.failed) return { kind: 'unreadable' };
  // The storage did not reach `minRevision` within the wait, so it has no new change.
  if (status === ReadStatus.behind) return { kind: 'none', revision };
  const result = decodeResult<ChangesQuery>('changes', bytes);
  // Only an `Unreadable` result has a `kind`. The position is then compacted, or in the future.
  return 'kind' in result ? { kind: 'unreadable' } : { kind: 'changes', result, revision };
}
