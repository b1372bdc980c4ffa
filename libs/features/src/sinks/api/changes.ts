/**
 * `Changes`: one page of the feed. With a sink, the cursor of the request acknowledges all before it.
 *
 * Invariant: without `wait`, a page that is empty and has no `more` shows that every write which was
 * acknowledged before the request is behind its cursor.
 */
import type { RequestOf } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { orThrow } from '@kvstore/contract';
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import {
  eventOf,
  type Handler,
  type OperationContext,
  refuseField,
  TimeLeft,
} from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import { expiryLimitOfSinks } from '../../regions/api/expiry-limit.ts';
import { regionOf } from '../../regions/api/region-worker.ts';
import { type Cursor, cursorAfter, cursorText, isAhead, isInSnapshot } from '../worker/cursor.ts';
import { clusterOf, Feed, type FeedEvent, type Page } from '../worker/feed.ts';
import { decodeSink, hasGap, PULL, resynced, type Sink } from '../worker/sink.ts';
import { presentQuery, refusalOfOwner } from './feed-access.ts';
import { recordRead } from './last-read.ts';
import { compacted, fail, noSink, rangeOf, SinkRequest } from './sink-request.ts';
import { gapText } from './sink-state.ts';

const LIMIT_MAX = 1_000;
const WAIT_SECONDS_MAX = 60;
const MOVED =
  'This store was demoted, and the sink has no more changes here. Read it in the other region, without after.';

export const changes: Handler<'Changes'> = async (request, context) => {
  const { after, sink: name, wait_seconds: seconds, limit } = request;
  if (limit > LIMIT_MAX) refuseField(`limit is above ${LIMIT_MAX}`);
  if (request.large_value && limit !== 1) refuseField('large_value needs a limit of 1');
  if (seconds < 0 || seconds > WAIT_SECONDS_MAX) refuseField('wait is not between 0 and 60 s');
  const { client, gateway, call, timeoutMs } = context;
  const steps = new SinkRequest(context);
  const wait = new TimeLeft(seconds * 1_000);
  const sink = name === '' ? undefined : await pullSink(request, steps, context);
  const range = sink?.settings ?? rangeOf(request);
  const present = await steps.present(range);
  const ofOwner = sink && refusalOfOwner(gateway.stores, sink);
  const refusal = async () => (await client.refusalOfQuery(presentQuery(range))) ?? ofOwner?.();
  orThrow(await refusal());
  let from = after === '' ? undefined : steps.cursor(after, present);
  let run: string | undefined;
  if (sink !== undefined) ({ from, run } = await acknowledge(name, from, steps));

  const parts = {
    client: gateway.client,
    show: eventOf,
    clock: systemClock,
    timers: systemTimers,
    expiryLimit: sink && expiryLimitOfSinks(regionOf(context)),
  };
  const feed = new Feed(parts, range, refusal, run);
  let page: Page = { events: [], next: from ?? cursorAfter(present) };
  const isBehind = (): boolean =>
    isInSnapshot(page.next) || (page.next.revision < present && page.isLast !== true);
  for (let isLate = false; page.events.length === 0 && ((isBehind() && !isLate) || wait.ms > 0);) {
    const wasInSnapshot = isInSnapshot(page.next);
    page = orThrow(await feed.read(page.next, limit || LIMIT_MAX));
    // Only the cursor at the end of a snapshot acknowledges it, so the reader has to get that one.
    if (wasInSnapshot && !isInSnapshot(page.next)) break;
    if (call.hasLeft() || gateway.stopping.aborted) break;
    isLate = steps.leftMs < timeoutMs / 2;
  }
  const isDrained = sink !== undefined && page.events.length === 0 && !isBehind();
  if (isDrained && (await regionOf(context).mirror?.follower.isReplaced()))
    fail('NOT_PRIMARY', MOVED);
  const next = cursorText(clusterOf(gateway.client), page.next);
  const [first] = page.events;
  const events = request.large_value && first ? [await withValue(first, context)] : page.events;
  return { changes: events, next, more: isBehind() };
};

/** It also reads keys that are not UTF-8, which no other request can name. The feed has checked the permissions. */
async function withValue(
  event: FeedEvent,
  { gateway, kv, timeoutMs }: OperationContext,
): Promise<FeedEvent> {
  const { omitted_bytes: omitted, ...others } = event;
  if (!omitted) return event;
  const { id, namespace, key_base64: exact } = event;
  const key = exact ? Buffer.from(exact, 'base64') : Buffer.from(event.key);
  // Why that of the id: in a snapshot, `mod_revision` may be older than the history.
  const atRevision = Number(id.split(':')[1]) as Revision;
  const found = orThrow(
    await gateway.client.get({ ...LINEARIZABLE, namespace, key, atRevision }, timeoutMs),
  );
  if (found.kind !== 'found') return event;
  const { value, release } = orThrow(await kv.wholeValueOf(found, timeoutMs));
  release();
  return { ...others, value };
}

async function pullSink(
  { sink: name, only_namespace: namespace, prefix }: RequestOf<'Changes'>,
  steps: SinkRequest,
  { client }: OperationContext,
): Promise<Sink> {
  if (namespace || prefix) refuseField('sink has its own namespace and prefix: give no others');
  const found = await steps.find(name);
  const sink = found && decodeSink(found);
  const denied = await client.refusalOfClusterWrite(steps.leftMs);
  const isReader =
    denied?.code === 'PERMISSION_DENIED' && sink?.settings.reader === client.principal;
  if (!isReader) orThrow(denied);
  if (sink === undefined) return noSink(name);
  const { destination } = sink.settings;
  if (destination !== PULL) refuseField(`sink names one that gateways deliver to ${destination}`);
  return sink;
}

/** Moves the cursor of the sink forward, never back. Returns where the page begins. */
async function acknowledge(name: string, after: Cursor | undefined, steps: SinkRequest) {
  const { oldest, revision } = await steps.history();
  const found = await steps.update(name, steps.stored, (before) => {
    if (before.mode !== 'active') {
      fail('CONDITION_FAILED', `The sink ${name} is paused: see \`kvstore sink list\`.`);
    }
    const isMoved = after !== undefined && isAhead(after, before.cursor);
    const sink = isMoved ? { ...before, cursor: after } : before;
    if (!hasGap(sink, oldest)) return sink;
    if (sink.settings.onGap === 'resync') return resynced(sink, revision, Date.now());
    return compacted(`The sink ${name} is lost. ${gapText(name, sink, oldest)}`, oldest);
  });
  await recordRead(found, steps);
  const { cursor, run } = decodeSink(found);
  const isNewSnapshot = isInSnapshot(cursor) && cursor.snapshot?.run !== after?.snapshot?.run;
  return { from: isNewSnapshot ? cursor : (after ?? cursor), run };
}
