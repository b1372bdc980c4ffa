/**
 * `Revisions`: the revisions that changed a prefix, newest first.
 *
 * Storages read changes only forwards, but skip those of other keys quickly. So the handler reads
 * spans of revisions, from the newest back. A span doubles until the page is full, and one that has
 * more than a page is abandoned for its newer half.
 */
import type { RevisionsRequest } from '@kvstore/api';
import { FailureException, withField } from '@kvstore/contract';
import type { ChangePosition, ChangesResult } from '@kvstore/state-machine';
import { Field, prefixEnd, type Revision } from '@kvstore/std';
import type { AnswerMemory } from '../../answers/answer-memory.ts';
import { footprint } from '../../answers/footprint.ts';
import { checkKey } from '../../kv/kv-input.ts';
import { bytesOf, readOptionsOf, validatedNamespace } from '../fields.ts';
import type { Handler } from '../operation.ts';
import { QueryRun } from '../query-run.ts';
import { decodeCursor, encodeCursor, type ListingIdentity } from './cursor.ts';
import { PageRoom } from './page-room.ts';
import { type RevisionSummary, RevisionSummaries } from './revision-summaries.ts';

const SPAN_MAX = 262_144;
/** Bounds the work of a page. The next page begins with a short span again. */
const SPANS_MAX = 24;
const PAGE_BYTES_MAX = 1024 * 1024;
const QUERY_BYTES_MAX = 256 * 1024;

export const revisions: Handler<'Revisions'> = async (request, { client, memory, timeoutMs }) => {
  const namespace = validatedNamespace(request);
  const prefix = bytesOf(request.prefix);
  const refusal = prefix.length === 0 ? undefined : checkKey(prefix);
  if (refusal !== undefined) return withField(refusal, 'prefix');
  const { limit } = new PageRoom(request.limit);
  const listing = listingOf(namespace, request);
  const resumeAt = request.cursor && decodeCursor(request.cursor, listing, Field.revision.decode);
  const run = new QueryRun(client, readOptionsOf(request), timeoutMs);
  const folder = new FolderChanges(run, memory, namespace, prefix);
  const current = await folder.currentRevision();

  const page: RevisionSummary[] = [];
  const room = { limit, bytes: PAGE_BYTES_MAX };
  let last = Math.min(resumeAt || current, current);
  for (let spans = 0, length = limit; spans < SPANS_MAX && last > folder.oldest; spans++) {
    const span = await folder.read(last - length, last, room, spans > 0);
    length = Math.min(2 * (last - span.after), SPAN_MAX);
    last = span.after;
    for (const summary of span.summaries.toReversed()) {
      if (isFull(room)) {
        last = summary.message.revision;
        break;
      }
      page.push(summary);
      room.limit -= 1;
      room.bytes -= summary.bytes;
    }
    if (isFull(room) || run.isNearDeadline) break;
  }
  const end =
    last > folder.oldest
      ? { next_cursor: encodeCursor(listing, Field.u64.encode(last)) }
      : { oldest: folder.oldest };
  return { revisions: page.map(({ message }) => message), ...end, revision: current };
};

function listingOf(namespace: string, { prefix }: RevisionsRequest): ListingIdentity {
  return ['revisions', namespace, prefix];
}

interface Room {
  readonly limit: number;
  readonly bytes: number;
}

function isFull({ limit, bytes }: Room): boolean {
  return limit <= 0 || bytes <= 0;
}

/** All revisions of the folder above `after`, up to the end of the span, oldest first. */
interface Span {
  readonly after: number;
  readonly summaries: readonly RevisionSummary[];
}

/** Each method throws `FailureException`. */
class FolderChanges {
  /** Changes up to this revision cannot be read, as far as the storage has said yet. */
  oldest = 0;
  readonly #run: QueryRun;
  readonly #memory: AnswerMemory;
  readonly #keys: { namespace: string; from: Uint8Array; to: Uint8Array | undefined };

  constructor(run: QueryRun, memory: AnswerMemory, namespace: string, prefix: Uint8Array) {
    this.#run = run;
    this.#memory = memory;
    this.#keys = { namespace, from: prefix, to: prefixEnd(prefix, prefix.length) };
  }

  /** Asks for keys, not for changes, so that a standby refuses it like any default read. */
  async currentRevision(): Promise<Revision> {
    const { at } = await this.#run.ask({
      kind: 'range',
      ...this.#keys,
      prefix: this.#keys.from,
      reverse: false,
      give: 'keys',
      delimiter: undefined,
      limit: 1,
      bytesMax: 0,
      at: undefined,
      resumeAt: undefined,
    });
    return at.revision;
  }

  /**
   * Reads the revisions above `start` and up to `last`, or a newer part of them. With `mayGiveUp`,
   * that part is empty if the time runs out.
   */
  async read(start: number, last: number, room: Room, mayGiveUp: boolean): Promise<Span> {
    let after = Math.max(start, this.oldest);
    let found = new RevisionSummaries();
    let at = positionAfter(after);
    while (at.revision <= last) {
      if (mayGiveUp && this.#run.isNearDeadline) return { after: last, summaries: [] };
      const page = await this.#page(at);
      for (const change of page?.changes ?? [])
        if (change.record.modRevision <= last) found.add(change, page?.attributions);
      at = page?.next ?? at;
      const exceedsRoom = found.all.length > room.limit || found.bytes > room.bytes;
      if (page === undefined || (exceedsRoom && at.revision < last)) {
        after =
          page === undefined ? Math.min(this.oldest, last) : Math.floor((at.revision + last) / 2);
        found = new RevisionSummaries();
        at = positionAfter(after);
      }
    }
    return { after, summaries: found.all };
  }

  /** Undefined if the history ends after `at`. `oldest` then says where. */
  async #page(at: ChangePosition): Promise<ChangesResult | undefined> {
    const query = { kind: 'changes', ...this.#keys, at, bytesMax: QUERY_BYTES_MAX } as const;
    try {
      const page = await this.#run.askReservingMemory(query, this.#memory, footprint);
      // The summaries keep nothing of the page.
      this.#memory.release(footprint(page));
      return page;
    } catch (error) {
      if (!(error instanceof FailureException) || error.failure.code !== 'REVISION_COMPACTED')
        throw error;
      this.oldest = Number(error.failure.extra?.['oldest']);
      return undefined;
    }
  }
}

function positionAfter(revision: number): ChangePosition {
  return { revision: (revision + 1) as Revision, taken: 0 };
}
