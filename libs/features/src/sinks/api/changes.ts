/**
 * `Changes`: returns one page of the change feed, and a cursor that the reader passes as `after` in
 * its next request. There are two ways to read:
 *   - Without a sink, the reader names a range of keys, and keeps its cursor itself.
 *   - With a pull sink, the cluster stores the range and the cursor. Sending `after` acknowledges
 *     all changes up to it, so a restarted reader can omit it and continue from there.
 *
 * A sink may first send a snapshot of the current keys, and may replay earlier changes. Each
 * snapshot or replay adds a new identifier, `run`, to its event ids, so that they are not reused.
 *
 * With two regions, this store may be demoted from primary. A sink then returns its remaining
 * changes, and after them fails with NOT_PRIMARY.
 *
 * Invariant: for a request without `wait`, an empty page with `more: false` means that the reader
 * has caught up. Its cursor is then past every write that completed before the request.
 */
import type { RequestOf } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { conditionFailed, failure, FailureException, orThrow } from '@kvstore/contract';
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import {
  requireStoreId,
  eventOf,
  footprint,
  type Handler,
  type OperationContext,
  readTimeOf,
  refuseField,
  TimeLeft,
  readWholeChunkedValue,
} from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import {
  throwCompacted,
  type Cursor,
  cursorAfter,
  cursorText,
  decodeSink,
  Feed,
  type FeedEvent,
  type FeedRange,
  FIRST_RUN,
  hasGap,
  isAhead,
  isInSnapshot,
  throwSinkNotFound,
  type Page,
  currentRevisionQuery,
  PULL,
  rangeOf,
  type AccessCheck,
  ownerAccessCheck,
  ownerAuthorsCheck,
  resynced,
  runOf,
  type Sink,
  SinkRequest,
} from '../../feed/api/index.ts';
import { expiryLimitOfSinks, regionOf } from '../../regions/api/index.ts';
import { recordRead } from './last-read.ts';
import { gapText } from './sink-state.ts';

const LIMIT_MAX = 1_000;
const WAIT_SECONDS_MAX = 60;
const SINK_MOVED_DETAIL =
  'This store was demoted, and the sink has no more changes here. Read it in the other region, without after.';

/**
 * Checks access, stores the request's cursor in the sink (if one is named), and reads one page from
 * that cursor on. Access is checked in three steps:
 *   1. `authorizedPullSink`: the caller may use the sink.
 *   2. `authorizeAndReadRevision`: the caller may read the range.
 *   3. `checkAccess`: both the caller and the sink's owner may read the range. The feed repeats
 *      this check while reading.
 */
export const changes: Handler<'Changes'> = async (request, context) => {
  checkLimits(request);
  const { after, sink: name } = request;
  // Tracks the request's timeout, and has helpers that are needed with or without a sink.
  const sinkRequest = new SinkRequest(context);
  const wait = new TimeLeft(request.wait_seconds * 1_000);
  const sink = name === '' ? undefined : await authorizedPullSink(request, sinkRequest, context);
  const range = sink?.settings ?? rangeOf(request);
  const cursorOfTime = await cursorAtTime(request.time, range, context);
  // A reader that has reached this revision has caught up.
  const currentRevision = await sinkRequest.authorizeAndReadRevision(range);
  const checkAccess = createAccessCheck(range, sink, context);
  orThrow(await checkAccess());

  const requestedCursor =
    after === '' ? cursorOfTime : sinkRequest.parseCursor(after, currentRevision);
  // Without a cursor in the request, the page begins at the sink's stored cursor. If there is no
  // sink either, only future changes are read.
  const start =
    sink === undefined
      ? { from: requestedCursor ?? cursorAfter(currentRevision), run: undefined }
      : await acknowledge(name, requestedCursor, runOf(after), sinkRequest);
  await sinkRequest.authorizeHistory(range, start.from.revision);
  const region = regionOf(context);
  const { client } = context.gateway;
  const feedParts = {
    client,
    show: eventOf,
    clock: systemClock,
    timers: systemTimers,
    // Keys still expire in a former primary region, although they may live on in the new primary.
    // This limit keeps a sink from reporting those expiries.
    expiryLimit: sink && expiryLimitOfSinks(region),
    maySeeAuthors: createAuthorsCheck(range, sink, context),
  };
  const limit = request.limit || LIMIT_MAX;
  const readFromStart = () => {
    const feed = new Feed(feedParts, range, checkAccess, start.run);
    return readPage(feed, { from: start.from, currentRevision, limit, wait }, sinkRequest, context);
  };
  const timeoutMs = sinkRequest.leftMs + Math.max(wait.ms, 0);
  // `memory.read` reserves memory for the page. If the page does not fit, `readFromStart` is called
  // again once there is room.
  const page = orThrow(
    await context.memory.read(readFromStart, ({ events }) => footprint(events), timeoutMs),
  );

  const more = hasMore(page, currentRevision);
  const [firstEvent] = page.events;
  // If the other region has replaced this store as the primary, the reader first gets the remaining
  // changes here, and is then sent to that region.
  const isSinkDrained = sink !== undefined && firstEvent === undefined && !more;
  if (isSinkDrained && (await region.mirror?.follower.isReplaced()))
    throw new FailureException(failure('NOT_PRIMARY', SINK_MOVED_DETAIL));
  const suffix = sink && page.next.snapshot === undefined ? `-${start.run ?? FIRST_RUN}` : '';
  const next = cursorText(requireStoreId(client), page.next) + suffix;
  // `large_value` asks for a value that the feed omits because of its size. The option requires a
  // limit of 1, so `firstEvent` is then the only event.
  const events =
    request.large_value && firstEvent ? [await withValue(firstEvent, context)] : page.events;
  return { changes: events, next, more };
};

function checkLimits(request: RequestOf<'Changes'>): void {
  const { wait_seconds: seconds, limit } = request;
  if (limit > LIMIT_MAX) refuseField('limit', `must be at most ${LIMIT_MAX}`);
  if (request.large_value && limit !== 1) refuseField('large_value', 'needs a limit of 1');
  if (seconds < 0 || seconds > WAIT_SECONDS_MAX) refuseField('wait', 'must be between 0 and 60 s');
  if (request.time !== '' && (request.after !== '' || request.sink !== ''))
    refuseField('time', 'cannot be combined with after or sink: for later pages, pass only after');
}

/** Undefined if the request has no time. */
async function cursorAtTime(
  text: string,
  { namespace }: FeedRange,
  { client, timeoutMs }: OperationContext,
): Promise<Cursor | undefined> {
  if (text === '') return undefined;
  const time = readTimeOf(text);
  const request = { time, namespace: namespace || undefined, reads: 'changes' } as const;
  // Every region serves its own feed, and all replicas give the same revision.
  const options = { consistency: { kind: 'eventual' }, minRevision: undefined } as const;
  return cursorAfter(orThrow(await client.times.resolve(request, options, timeoutMs)).revision);
}

/**
 * Returns a function that checks access, and resolves with the failure if access is refused. Both
 * the caller and the owner of the sink must be allowed to read the whole range.
 */
function createAccessCheck(
  range: FeedRange,
  sink: Sink | undefined,
  { client, gateway }: OperationContext,
): AccessCheck {
  const checkOwner = sink && ownerAccessCheck(gateway.stores, sink);
  return async () => (await client.refusalOfQuery(currentRevisionQuery(range))) ?? checkOwner?.();
}

/** Both the caller and the owner of the sink must be allowed to see authors and messages. */
function createAuthorsCheck(
  range: FeedRange,
  sink: Sink | undefined,
  { client, gateway }: OperationContext,
): () => boolean {
  const checkOwner = sink && ownerAuthorsCheck(gateway.stores, sink);
  return () => client.maySeeAuthors(currentRevisionQuery(range)) && (checkOwner?.() ?? true);
}

interface PageRequest {
  readonly from: Cursor;
  /** The revision of the store when the request arrived. */
  readonly currentRevision: Revision;
  readonly limit: number;
  /** How long the caller wants to wait for a new change. */
  readonly wait: TimeLeft;
}

/**
 * Reads until a page has events, or until the reader has caught up and `wait` is over. Pages are
 * empty while the feed skips changes outside the range. Without `wait`, this skipping stops after
 * half of the request's timeout.
 */
async function readPage(
  feed: Feed,
  { from, currentRevision, limit, wait }: PageRequest,
  sinkRequest: SinkRequest,
  { call, gateway, timeoutMs }: OperationContext,
): Promise<Page> {
  let page: Page = { events: [], next: from };
  let isCatchingUp = hasMore(page, currentRevision);
  while (isCatchingUp || wait.ms > 0) {
    const wasInSnapshot = isInSnapshot(page.next);
    page = orThrow(await feed.read(page.next, limit));
    if (page.events.length > 0) break;
    // Stop at the end of a snapshot, even with an empty page. The reader needs exactly this cursor
    // to acknowledge the snapshot.
    const hasFinishedSnapshot = wasInSnapshot && !isInSnapshot(page.next);
    if (hasFinishedSnapshot) break;
    if (call.hasDisconnected() || gateway.stopping.aborted) break;
    const hasTimeToSkip = sinkRequest.leftMs >= timeoutMs / 2;
    isCatchingUp = hasMore(page, currentRevision) && hasTimeToSkip;
  }
  return page;
}

/**
 * Whether the reader has yet to catch up with the current revision. `isLast` marks the final page
 * of a demoted store.
 */
function hasMore({ next, isLast = false }: Page, currentRevision: Revision): boolean {
  if (isInSnapshot(next)) return true;
  return next.revision < currentRevision && !isLast;
}

/**
 * Adds the event's value, if the feed has omitted it. A reader cannot always fetch it with a get,
 * because no other request can name a key that is not UTF-8. The feed has checked the permissions.
 */
async function withValue(event: FeedEvent, context: OperationContext): Promise<FeedEvent> {
  const { gateway, timeoutMs } = context;
  const { omitted_bytes: omitted, ...otherFields } = event;
  if (!omitted) return event;
  const { id, namespace, key_base64: keyBase64 } = event;
  const key = keyBase64 ? Buffer.from(keyBase64, 'base64') : Buffer.from(event.key);
  // Use the revision in the event id, which begins with `cluster:revision:`. In a snapshot,
  // `mod_revision` may be older than the oldest readable revision.
  const atRevision = Number(id.split(':')[1]) as Revision;
  const found = orThrow(
    await gateway.client.get({ ...LINEARIZABLE, namespace, key, atRevision }, timeoutMs),
  );
  if (found.kind !== 'found') return event;
  return { ...otherFields, value: orThrow(await readWholeChunkedValue(found, context)) };
}

async function authorizedPullSink(
  { sink: name, only_namespace: namespace, prefix }: RequestOf<'Changes'>,
  sinkRequest: SinkRequest,
  { client }: OperationContext,
): Promise<Sink> {
  if (namespace || prefix)
    refuseField('sink', 'has its own namespace and prefix: omit them from the request');
  const found = await sinkRequest.find(name);
  const sink = found && decodeSink(found);
  // Reading a sink needs `cluster:write`, unless the sink names the caller as its reader.
  const writeRefusal = await client.refusalOfClusterWrite(sinkRequest.leftMs);
  const isNamedReader =
    writeRefusal?.code === 'PERMISSION_DENIED' && sink?.settings.reader === client.principal;
  if (!isNamedReader) orThrow(writeRefusal);
  if (sink === undefined) return throwSinkNotFound(name);
  const { destination } = sink.settings;
  if (destination !== PULL) {
    throw new FailureException(
      failure(
        'INVALID_ARGUMENT',
        `The sink ${name} is a push sink with the destination ${destination}. Only pull sinks can be read.`,
      ),
    );
  }
  return sink;
}

/**
 * Moves the cursor of the sink forward, never back. Returns where the page begins, and the sink's
 * `run`. The page begins at `after`, even if that is behind the sink's cursor. The caller is
 * already authorized, so the write skips the access checks (`unguardedDefinitions`).
 *
 * A cursor from before a replay, whose `readersRun` is an earlier one, acknowledges nothing.
 */
async function acknowledge(
  name: string,
  requested: Cursor | undefined,
  readersRun: string | undefined,
  sinkRequest: SinkRequest,
) {
  const cursorFor = ({ run = FIRST_RUN, cursor }: Sink): Cursor | undefined =>
    requested && (readersRun ?? run) !== run && isAhead(requested, cursor) ? undefined : requested;
  const { oldest, revision } = await sinkRequest.readRetention();
  const found = await sinkRequest.update(name, sinkRequest.unguardedDefinitions, (storedSink) => {
    if (storedSink.mode !== 'active') {
      throw new FailureException(
        conditionFailed('sink-paused', `The sink ${name} is paused: see \`kvstore sink list\`.`),
      );
    }
    const after = cursorFor(storedSink);
    const advancesCursor = after !== undefined && isAhead(after, storedSink.cursor);
    const sink = advancesCursor ? { ...storedSink, cursor: after } : storedSink;
    // A gap means that changes after the cursor have been dropped from history. With the setting
    // 'resync', the sink then starts a new snapshot.
    if (!hasGap(sink, oldest)) return sink;
    if (sink.settings.onGap === 'resync') return resynced(sink, revision, Date.now());
    return throwCompacted(`The sink ${name} is lost. ${gapText(name, sink, oldest)}`, oldest);
  });
  await recordRead(found, sinkRequest);
  const sink = decodeSink(found);
  const { cursor, run } = sink;
  const after = cursorFor(sink);
  // As an exception, ignore `after` if the sink has started a new snapshot, as after a resync.
  const isNewSnapshot = isInSnapshot(cursor) && cursor.snapshot?.run !== after?.snapshot?.run;
  return { from: isNewSnapshot ? cursor : (after ?? cursor), run };
}
