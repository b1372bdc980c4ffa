/** `kv.update`: a read and a conditional write, which are repeated until no other write comes between them. */
import type { CallContext } from '../calls/call-context.ts';
import { buildGetItem, buildPutItem, type StringForm } from '../calls/single-keys.ts';
import { kindOfType } from '../gen/value-kind.ts';
import { checkFunction, givenOptions } from '../model/checks.ts';
import { ConflictBackoff, isLostRace } from '../model/conflicts.ts';
import type { Entry } from '../model/entry.ts';
import { keepDigits, mayHaveRespelledNumber, trackDigits } from '../model/json-digits.ts';
import {
  callOptionsOf,
  type PutOptions,
  UPDATE_RULES,
  type WriteConditions,
} from '../model/options.ts';
import { bytesOf, encodeValue, isBytes, roundTripsAs, tryParseJson } from '../model/value.ts';
import type { Written } from '../model/written.ts';
import { sleep } from '../runtime/timer.ts';
import { isIntegerText } from './counter.ts';
import { asJsonIfMisread, needsText, refuseMisreading } from './misread-text.ts';
import { fingerprintOf, membersOf, refuseMutation, refuseScalarForDefault } from './mutations.ts';

/** The result of the function of an `update`: the new value, or nothing to leave the key unchanged. */
export type Updated<Value> = Value | void | PromiseLike<Value | void>;

export type Change<Value> = (value: Value | undefined, entry: Entry<Value> | undefined) => unknown;

export type UpdateOptions = Omit<PutOptions, keyof WriteConditions>;

export interface UpdateGuard {
  /** Throws to refuse the update of this entry. */
  checkUpdatable(entry: Entry): void;
}

export function update<Value>(
  context: CallContext,
  guard: UpdateGuard,
  key: string,
  change: Change<Value>,
  options: UpdateOptions,
  strings?: StringForm,
): Promise<Written | undefined> {
  return context.observe('Update', key, options, () =>
    readAndWrite(context, guard, key, change, options, strings),
  );
}

function readAndWrite<Value>(
  context: CallContext,
  guard: UpdateGuard,
  key: string,
  change: Change<Value>,
  options: UpdateOptions,
  strings: StringForm | undefined,
): Promise<Written | undefined> {
  checkFunction(change, 'change');
  const given = { ...givenOptions(options, UPDATE_RULES) };
  const target = context.targetOf(key);
  const read = buildGetItem(target, callOptionsOf(given));
  const { pipeline, credentials } = context;
  const { order, gets } = pipeline;
  // Calls on one key wait in a queue. This call keeps its position from its read to its write,
  // unless `change` is slow.
  return order.runSteps(context.claimToWrite(key), read.options, async (queuePosition) => {
    const backoff = new ConflictBackoff();
    for (;;) {
      const reading = queuePosition.runStep(() => gets.run(read, credentials));
      const found = (await reading) as Entry<Value> | undefined;
      if (found !== undefined) guard.checkUpdatable(found);
      const entry = found && (await context.withLargeValue(found, read.options));
      // `holdDuring` gives up the position if `change` takes too long. Otherwise a `change` that
      // awaits another call on this key would deadlock.
      const changing = entry ? changedValue(entry, change) : firstValue(change);
      const value = await queuePosition.holdDuring(changing);
      if (value === undefined) return undefined;
      const put = withKeptDigits(entry, value, replacementOptions(entry, value, given));
      const item = buildPutItem(target, ...put, strings);
      try {
        return (await queuePosition.runStep(() => pipeline.write(item, credentials))) as Written;
      } catch (thrown) {
        if (!isLostRace(thrown)) throw thrown;
      }
      await sleep(backoff.nextMs(), given.signal);
    }
  });
}

/** Returns the new value, or undefined if the key is to stay as it is. */
async function changedValue<Value>(entry: Entry<Value>, change: Change<Value>): Promise<unknown> {
  const current = entry.value;
  // JSON can be parsed again if need be, but the entry may have no other copy of its bytes.
  const bytesBefore = isBytes(current) ? entry.bytes().slice() : undefined;
  const members = membersOf(current);
  trackDigits(entry);
  const result = await change(current, entry);
  refuseMutation(
    current,
    result,
    () => fingerprintOf(bytesBefore ?? tryParseJson(entry.text())),
    members,
  );
  const asJson = asJsonIfMisread(entry, result) as Entry<Value> | undefined;
  if (asJson === undefined) return result;
  let resultForJson: unknown;
  try {
    resultForJson = await change(asJson.value, asJson);
  } catch (thrown) {
    if (!needsText(thrown)) throw thrown;
  }
  refuseMisreading(entry, result, resultForJson);
  return result;
}

/** Returns the value for a key that does not exist. */
export async function firstValue(
  change: (value: undefined, entry: undefined) => unknown,
): Promise<unknown> {
  const result = await change(undefined, undefined);
  refuseScalarForDefault(change, result);
  return result;
}

/** Returns the arguments of the put, with the digits of the numbers that `value` has not changed. */
function withKeptDigits(
  entry: Entry | undefined,
  value: unknown,
  options: PutOptions,
): readonly [unknown, PutOptions] {
  const stored = isBytes(value) ? '' : (entry?.text() ?? '');
  if (!mayHaveRespelledNumber(stored)) return [value, options];
  const { text = '', contentType } = encodeValue(value, options.contentType);
  if (kindOfType(contentType) !== 'json') return [value, options];
  const exact = keepDigits(value, text, stored);
  if (exact === text) return [value, options];
  return [bytesOf({ text: exact, contentType }), { ...options, contentType }];
}

/**
 * Returns the options for a put that replaces exactly this entry, and keeps the attributes that
 * `options` does not override.
 */
function replacementOptions(
  entry: Entry | undefined,
  value: unknown,
  options: PutOptions,
): PutOptions {
  // `ifRevision: 0` requires that the key does not exist.
  if (entry === undefined) return { ...options, ifRevision: 0 };
  const { contentType, contentEncoding, tags, expiresAt, lease } = entry;
  // Only bytes can be compressed data, so no other value inherits the entry's encoding.
  const encoding = options.contentEncoding ?? (isBytes(value) ? contentEncoding : undefined);
  // The content type is kept if the value is compressed, or if it would be read back unchanged with
  // that type.
  // Digits that replace a counter are stored as text, because `increment` refuses a JSON string.
  const isCounterText = isIntegerText(value) && typeof entry.value === 'number';
  const keepsType = Boolean(encoding) || (roundTripsAs(value, contentType) && !isCounterText);
  // `ttl: 'keep'` preserves a lease as well as an expiry time.
  const keepsTtl = !options.lease && Boolean(expiresAt ?? lease);
  return {
    ...options,
    ...(options.ttl === undefined && keepsTtl && { ttl: 'keep' }),
    ...(options.contentType === undefined && keepsType && { contentType }),
    ...(encoding && { contentEncoding: encoding }),
    tags: options.tags ?? tags,
    ifRevision: entry.revision,
  };
}
