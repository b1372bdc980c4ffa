/**
 * The handlers that add, show, pause, resume and remove sinks. They change only the stored
 * definition of a sink. The gateway that delivers the sink reads the new definition from the store.
 *
 * Permissions are checked in three ways:
 *   - `sinkRequest.guardedDefinitions` checks the caller's permission on each access to a sink.
 *     `unguardedDefinitions` does not.
 *   - A handler that reads before it writes starts with `authorizeChange`, which checks the
 *     permission for that write in advance.
 *   - `authorizeAndReadRevision` checks that the caller may read the keys that the sink delivers.
 */
import { isDeepStrictEqual } from 'node:util';
import type { RequestOf } from '@kvstore/api';
import { conditionFailed, failure, FailureException, isFailure, orThrow } from '@kvstore/contract';
import {
  checkLiteralPrefix,
  afterChange,
  type Handler,
  type OperationContext,
  refuseField,
} from '@kvstore/service';
import type { FoundDefinition } from '@kvstore/state-machine';
import {
  throwCompacted,
  type Cursor,
  type FeedRange,
  cursorAfter,
  decodeSink,
  destinationsOf,
  encodeSink,
  restartedFromSnapshot,
  hasGap,
  isLost,
  isPausedByRollback,
  movedTo,
  throwSinkNotFound,
  ownerOf,
  PULL,
  rangeOf,
  resynced,
  type Sink,
  sinkId,
  validatedSinkName,
  SinkRequest,
} from '../../feed/api/index.ts';
import { SINK_KIND } from '../../feed/apply/index.ts';
import { gapText, rollbackText, sinkDocument } from './sink-state.ts';

/** The number of sinks is limited because each one reads all changes. */
const SINKS_MAX = 100;
const READER_LENGTH_MAX = 255;

/**
 * Adds a sink. Safe to repeat: if the sink already exists with the same settings, the request
 * succeeds.
 */
export const add: Handler<'SinkAdd'> = async (request, context) => {
  const sinkRequest = await authorizeChange(context);
  const id = sinkId(validatedSinkName(request.name));
  const settings = settingsOf(request, destinationsOf(context));
  const currentRevision = await sinkRequest.authorizeAndReadRevision(settings);
  const definitions = orThrow(
    await sinkRequest.unguardedDefinitions.list(SINK_KIND, sinkRequest.leftMs),
  );
  let definition = definitions.find((each) => each.id.name === id.name);
  if (definition === undefined) {
    if (definitions.length >= SINKS_MAX) {
      throw new FailureException(
        failure('QUOTA_EXCEEDED', `There are ${SINKS_MAX} sinks already. Remove one first.`),
      );
    }
    const { after, snapshot } = settings;
    const cursor =
      after === ''
        ? cursorAfter(currentRevision)
        : await readableCursor(sinkRequest, settings, after);
    const sink: Sink = { mode: 'active', cursor, settings, owner: ownerOf(context.client) };
    const body = encodeSink(snapshot ? restartedFromSnapshot(sink, currentRevision) : sink);
    // The expected version 0 means that the sink must not exist yet. If a concurrent request has
    // created it (CONDITION_FAILED), this request still succeeds, provided that the settings are
    // equal.
    const writeResult = await sinkRequest.guardedDefinitions.set(id, body, 0, sinkRequest.leftMs);
    if (!isFailure(writeResult)) {
      return afterChange('The sink was added', addedSinkReply(id.name, sinkRequest, context));
    }
    if (writeResult.code !== 'CONDITION_FAILED') return writeResult;
    definition = (await sinkRequest.find(id.name)) ?? throwSinkNotFound(id.name);
  }
  if (!isDeepStrictEqual(decodeSink(definition).settings, settings)) {
    const detail = `There is a sink ${id.name} with other settings. Remove it first, or choose another name.`;
    throw new FailureException(conditionFailed('name-taken', detail));
  }
  return startedSinkReply(definition, sinkRequest, context);
};

export const get: Handler<'SinkGet'> = async ({ name }, context) => {
  const sinkRequest = new SinkRequest(context);
  return sinkReply(
    (await sinkRequest.find(name, sinkRequest.guardedDefinitions)) ?? throwSinkNotFound(name),
    sinkRequest,
    context,
  );
};

export const list: Handler<'SinkList'> = async (_request, context) => {
  const { stores } = context.gateway;
  const sinkRequest = new SinkRequest(context);
  const definitions = orThrow(
    await sinkRequest.guardedDefinitions.list(SINK_KIND, sinkRequest.leftMs),
  );
  const retention = await sinkRequest.readRetention();
  const sinks = await Promise.all(
    definitions.map((definition) =>
      sinkDocument(definition, retention, stores, sinkRequest.logTimeMs),
    ),
  );
  return { sinks, destinations: destinationsOf(context) };
};

export const pause: Handler<'SinkPause'> = async ({ name }, context) => {
  const sinkRequest = await authorizeChange(context);
  const pauseIfActive = (sink: Sink): Sink =>
    sink.mode === 'active' ? { ...sink, mode: 'paused' } : sink;
  const definition = await sinkRequest.update(name, sinkRequest.guardedDefinitions, pauseIfActive);
  return afterChange('The sink was paused', sinkReply(definition, sinkRequest, context));
};

/**
 * Resumes a sink. The first case that applies decides where it continues:
 *
 *   1. With `after`, at that position.
 *   2. With `resync`, from a new snapshot of its range.
 *   3. After a rollback (the store has lost writes), the request fails.
 *   4. If there is a gap (changes are gone from the history or from the receiver), the sink resyncs
 *      if its `onGap` says so. Otherwise `throwCompacted` throws REVISION_COMPACTED.
 *   5. Otherwise, at its cursor.
 */
export const resume: Handler<'SinkResume'> = async ({ name, resync, after }, context) => {
  const sinkRequest = await authorizeChange(context);
  if (resync && after !== '') refuseField('after', 'cannot be given together with resync');
  const definition = await sinkRequest.update(
    name,
    sinkRequest.guardedDefinitions,
    async (storedSink) => {
      const currentRevision = await sinkRequest.authorizeAndReadRevision(storedSink.settings);
      const owner = ownerOf(context.client);
      const sink: Sink = {
        ...storedSink,
        mode: 'active',
        owner,
        problem: undefined,
        isRolledBack: undefined,
      };
      if (after !== '')
        return movedTo(sink, await readableCursor(sinkRequest, sink.settings, after));
      if (!resync && isPausedByRollback(storedSink))
        throw new FailureException(conditionFailed('rolled-back', rollbackText(name)));
      const { oldest } = await sinkRequest.readRetention();
      if (resync) return resynced(sink, currentRevision, Date.now());
      if (!isLost(sink, oldest)) {
        await sinkRequest.authorizeHistory(sink.settings, sink.cursor.revision);
        return sink;
      }
      if (sink.settings.onGap === 'resync') return resynced(sink, currentRevision, Date.now());
      return throwCompacted(gapText(name, sink, oldest), oldest);
    },
  );
  return afterChange('The sink was resumed', startedSinkReply(definition, sinkRequest, context));
};

export const remove: Handler<'SinkRemove'> = async ({ name }, context) => {
  const { guardedDefinitions, leftMs } = new SinkRequest(context);
  const { existed } = orThrow(
    await guardedDefinitions.delete(sinkId(validatedSinkName(name)), undefined, leftMs),
  );
  return { existed };
};

/** Call this before anything is read, so that a refusal reveals nothing about sinks or destinations. */
async function authorizeChange(context: OperationContext): Promise<SinkRequest> {
  orThrow(await context.client.refusalOfClusterWrite(context.timeoutMs));
  return new SinkRequest(context);
}

function settingsOf(
  request: RequestOf<'SinkAdd'>,
  destinationNames: readonly string[],
): Sink['settings'] {
  const { destination, snapshot, after, reader } = request;
  const onGap = request.on_gap || 'stop';
  if (destination !== PULL && !destinationNames.includes(destination)) {
    const choices = [PULL, ...destinationNames].join(', ');
    refuseField('destination', `must be one of ${choices}: add others to sinks.destinations`);
  }
  if (onGap !== 'stop' && onGap !== 'resync') refuseField('on_gap', 'must be stop or resync');
  if (snapshot && after !== '') refuseField('after', 'cannot be given together with snapshot');
  if (reader !== '' && destination !== PULL)
    refuseField('reader', 'applies only to the destination pull');
  if (reader.length > READER_LENGTH_MAX) refuseField('reader', 'is longer than any principal');
  checkLiteralPrefix(request.prefix);
  return { ...rangeOf(request), destination, onGap, reader, snapshot, after };
}

/**
 * Parses `after` as a cursor. Throws if it lies within a snapshot, or if the changes after it are
 * no longer in the history, or in that of the caller.
 */
async function readableCursor(
  sinkRequest: SinkRequest,
  range: FeedRange,
  after: string,
): Promise<Cursor> {
  const { revision, oldest } = await sinkRequest.readRetention();
  const cursor = sinkRequest.parseCursor(after, revision);
  if (cursor.snapshot !== undefined) refuseField('after', 'is within a snapshot: use resync');
  await sinkRequest.authorizeHistory(range, cursor.revision);
  if (!hasGap({ cursor }, oldest)) return cursor;
  return throwCompacted(
    `The changes up to revision ${oldest} are gone: after must be that revision or later.`,
    oldest,
  );
}

async function sinkReply(
  definition: FoundDefinition,
  sinkRequest: SinkRequest,
  { gateway }: OperationContext,
) {
  return {
    sink: await sinkDocument(
      definition,
      await sinkRequest.readRetention(),
      gateway.stores,
      sinkRequest.logTimeMs,
    ),
  };
}

async function addedSinkReply(name: string, sinkRequest: SinkRequest, context: OperationContext) {
  const definition = (await sinkRequest.find(name)) ?? throwSinkNotFound(name);
  return startedSinkReply(definition, sinkRequest, context);
}

/**
 * Builds the reply for a sink that was just added or resumed. No gateway has claimed it yet, which
 * normally causes a warning. If this gateway has the sink's destination, a claim is imminent, so
 * the warning is omitted.
 */
async function startedSinkReply(
  definition: FoundDefinition,
  sinkRequest: SinkRequest,
  context: OperationContext,
) {
  const { sink } = await sinkReply(definition, sinkRequest, context);
  const isStarting =
    sink.state === 'waiting' && destinationsOf(context).includes(sink.destination ?? '');
  return { sink: isStarting ? { ...sink, detail: undefined } : sink };
}
