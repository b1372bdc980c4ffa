/** The writes that need no read first. */
import type { CallContext } from '../calls/call-context.ts';
import type { QueuePosition } from '../calls/call-order.ts';
import type { Merging } from '../calls/merged-writes.ts';
import {
  buildDeleteItem,
  buildIncrementItem,
  buildPutItem,
  type StringForm,
  undefinedIfNotFound,
  type WriteItem,
} from '../calls/single-keys.ts';
import { SequencedWrite } from '../calls/write-sequences.ts';
import { checkName, checkOptions, givenOptions, invalid, rule } from '../model/checks.ts';
import { type Duration, wholeSeconds } from '../model/duration.ts';
import { checkGuards } from '../model/guards.ts';
import {
  callOptionsOf,
  type DeleteOptions,
  type IncrementOptions,
  messageField,
  type MessageOptions,
  PLAIN_WRITE_RULES,
  PUT_RULES,
  type PutOptions,
} from '../model/options.ts';
import { type ByteSource, isByteSource, readAllBytes } from '../model/parts.ts';
import { type KeyRange, rangeOf } from '../model/range.ts';
import type { Written } from '../model/written.ts';
import { mergeableIncrement } from './increments.ts';

const checkSource = rule('a stream, a Blob or a File', isByteSource);

export function put(
  context: CallContext,
  key: string,
  value: unknown,
  options: PutOptions,
  strings?: StringForm,
): Promise<Written> {
  return context.observe('Put', key, options, () => {
    const item = buildPutItem(context.targetOf(key), value, options, strings);
    if (!options.lease) context.pipeline.locks.checkPut(context.namespace, key);
    return writeInOrder(context, item) as Promise<Written>;
  });
}

/** Reserves a position in the call order now, and writes once the value has resolved. */
export function putLater(
  context: CallContext,
  key: string,
  value: Promise<unknown>,
  options: PutOptions,
  strings?: StringForm,
): Promise<Written> {
  // Avoid an unhandled rejection if the value fails before it is awaited.
  value.catch(() => undefined);
  const given = { ...givenOptions(options, PUT_RULES) };
  const { pipeline, credentials } = context;
  const steps = async (position: QueuePosition) => {
    const resolved = await position.holdDuring(value);
    const item = buildPutItem(context.targetOf(key), resolved, given, strings);
    if (!given.lease) pipeline.locks.checkPut(context.namespace, key);
    return position.runStep(() => pipeline.write(item, credentials)) as Promise<Written>;
  };
  return context.observe('Put', key, given, () =>
    pipeline.order.runSteps(context.claimToWrite(key), callOptionsOf(given), steps),
  );
}

export async function putStream(
  context: CallContext,
  key: string,
  source: ByteSource,
  options: PutOptions,
): Promise<Written> {
  checkName(key, 'the key');
  checkSource(source, 'the source');
  const given = givenOptions(options, PUT_RULES);
  const type = 'type' in source ? source.type : '';
  const contentType = given.contentType || type;
  return putLater(context, key, readAllBytes(source), { ...given, contentType });
}

export function deleteKey(
  context: CallContext,
  key: string,
  options: DeleteOptions,
): Promise<boolean> {
  return context.observe('Delete', key, options, async () => {
    const item = buildDeleteItem(context.targetOf(key), options);
    return (await undefinedIfNotFound(writeInOrder(context, item))) === true;
  });
}

export async function deleteRange(
  context: CallContext,
  range: KeyRange,
  options: MessageOptions,
): Promise<number> {
  checkOptions(options, PLAIN_WRITE_RULES);
  const request = { ...rangeOf(range), ...messageField(options) };
  // `rangeOf` has dropped the bounds that are undefined.
  if (typeof range !== 'string') checkGuards('DeleteRange', range);
  return (await context.call('DeleteRange', request, callOptionsOf(options))).deleted ?? 0;
}

export function increment(
  context: CallContext,
  key: string,
  by: number,
  options: IncrementOptions,
): Promise<number> {
  return context.observe('Increment', key, options, () => {
    const { pipeline, credentials } = context;
    const item = buildIncrementItem(context.targetOf(key), by, options);
    const write = mergeableIncrement(pipeline, item);
    const sum = write ? pipeline.mergedWrites.run(write, credentials) : writeInOrder(context, item);
    return sum as Promise<number>;
  });
}

export async function expire(
  context: CallContext,
  key: string,
  ttl: Duration | null,
  options: MessageOptions,
): Promise<boolean> {
  checkName(key, 'the key');
  checkOptions(options, PLAIN_WRITE_RULES);
  const ttl_seconds = ttl === null ? 0 : wholeSeconds(ttl);
  // Reject 0 as ambiguous, because other stores delete the key in that case.
  if (ttl !== null && ttl_seconds === 0) {
    throw invalid(
      '0 is not a valid time to live here: remove the expiry (null, or none on the command line), or delete the key',
    );
  }
  const merging: Merging = { key, scope: `expire ${ttl_seconds} ${options.message ?? ''}` };
  const request = { key, ttl_seconds, ...messageField(options) };
  const reply = context.callReplaceable('SetTtl', request, callOptionsOf(options), merging);
  return (await undefinedIfNotFound(reply)) !== undefined;
}

function writeInOrder(context: CallContext, item: WriteItem): Promise<unknown> {
  const { pipeline, credentials } = context;
  const mayJoinSequence = !item.needsOwnRequest && item.singleKeyCall !== undefined;
  if (mayJoinSequence && pipeline.order.isBeingWritten(item.namespace, item.key))
    return pipeline.mergedWrites.run(new SequencedWrite(pipeline, item), credentials);
  return pipeline.order.run(context.claimToWrite(item.key), item.options, () =>
    pipeline.write(item, credentials),
  );
}
