/**
 * JSON merge patches (RFC 7396). The store applies them, so members that a patch does not mention
 * keep their exact JSON text.
 *
 * A collection must check the result against its schema first. For a collection, the client
 * therefore also applies the patch to a copy that it has read, only for that check.
 */
import type { CallContext } from '../calls/call-context.ts';
import { buildGetItem } from '../calls/single-keys.ts';
import { buildHttpCall, parseReply } from '../http/operation-call.ts';
import {
  checkName,
  checkOptions,
  describeValue,
  invalid,
  type Rules,
  unsupported,
} from '../model/checks.ts';
import { ConflictBackoff, isLostRace } from '../model/conflicts.ts';
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import { toJson } from '../model/json.ts';
import {
  callOptionsOf,
  conditionsOf,
  messageField,
  WRITE_RULES,
  type WriteOptions,
} from '../model/options.ts';
import { isRecord } from '../model/plain-data.ts';
import { isBytes, tryParseJson } from '../model/value.ts';
import type { Written } from '../model/written.ts';
import { sleep } from '../runtime/timer.ts';

/** Every member is optional, and `null` removes it. An array is replaced as a whole. */
export type MergePatch<Value> = Value extends readonly unknown[] | Date
  ? Value
  : Value extends object
    ? { readonly [Name in keyof Value]?: MergePatch<Value[Name]> | null | undefined }
    : Value;

export type PatchOptions = WriteOptions;

/** Checks the patched value, and throws to refuse it. */
export type ResultCheck = (result: unknown) => unknown;

const RULES: Rules = {
  ...WRITE_RULES,
  ttl: unsupported('the key keeps its time to live, which expire() and update() change'),
  tags: unsupported('use update()'),
  lease: unsupported('use update()'),
};

/** The steps of a patch whose result is checked first. */
interface CheckedSteps {
  readonly read: () => Promise<Entry | undefined>;
  readonly check: ResultCheck;
  readonly send: (options: PatchOptions) => Promise<Written>;
}

export function patchKey(
  context: CallContext,
  key: string,
  patch: unknown,
  options: PatchOptions,
  check?: ResultCheck,
): Promise<Written> {
  return context.observe('Patch', key, options, () => {
    checkName(key, 'the key');
    checkOptions(options, RULES);
    const json = patchText(patch);
    const given = { ...options };
    const { order } = context.pipeline;
    const claim = context.claimToWrite(key);
    if (check === undefined) return order.run(claim, given, () => send(context, key, json, given));
    // This call keeps its position in the key's queue from its read to its write, unless the
    // application's check takes too long.
    return order.runSteps(claim, given, (position) =>
      patchIfValid(key, json, given, {
        read: () => position.runStep(() => read(context, key, given)),
        check: (result) => position.holdDuring(check(result)),
        send: (guarded) => position.runStep(() => send(context, key, json, guarded)),
      }),
    );
  });
}

export function patchText(patch: unknown): string {
  // As a patch, a string would replace the whole value.
  if (typeof patch === 'string')
    throw invalid('a patch must not be a string: pass the object itself, or use put()');
  const json = isBytes(patch) ? undefined : toJson(patch);
  if (json === undefined)
    throw invalid(`a patch must be a JSON value, not ${describeValue(patch)}`);
  if (!json.startsWith('{'))
    throw invalid('a patch must be an object: to replace the value, use put()');
  return json;
}

/**
 * Reads the entry, checks the patched value, and sends the patch on condition that the revision is
 * unchanged. Retries if another write came first.
 */
export async function patchIfValid(
  key: string,
  json: string,
  options: PatchOptions,
  steps: CheckedSteps,
): Promise<Written> {
  // An idempotency key cannot work here: a retry would send another `ifRevision`, and so be a
  // different request.
  if (options.idempotencyKey !== undefined)
    throw invalid('the patch of a collection does not support idempotencyKey: use kv.patch()');
  const backoff = new ConflictBackoff();
  for (;;) {
    const entry = await steps.read();
    if (entry === undefined)
      throw new KvError('KEY_NOT_FOUND', `there is no key ${describeValue(key)} to patch`);
    const stored = tryParseJson(entry.text());
    // If the stored value is not JSON, skip the check: the store will refuse the patch anyway.
    if (stored !== undefined) await steps.check(applyMergePatch(stored, tryParseJson(json)));
    try {
      return await steps.send({ ...options, ifRevision: options.ifRevision ?? entry.revision });
    } catch (thrown) {
      // Only the condition that was added above justifies a retry, not the caller's own.
      if (!isLostRace(thrown) || conditionsFail(options, entry)) throw thrown;
    }
    await sleep(backoff.nextMs(), options.signal);
  }
}

async function read(
  context: CallContext,
  key: string,
  options: PatchOptions,
): Promise<Entry | undefined> {
  const item = buildGetItem(context.targetOf(key), callOptionsOf(options));
  const reading = context.pipeline.gets.run(item, context.credentials);
  const entry = (await reading) as Entry | undefined;
  return entry && context.withLargeValue(entry, item.options);
}

function send(
  context: CallContext,
  key: string,
  json: string,
  options: PatchOptions,
): Promise<Written> {
  const { idempotencyKey = '' } = options;
  const call = buildHttpCall('Patch', {
    ...context.targetOf(key),
    patch: json,
    conditions: conditionsOf(options) ?? {},
    idempotency_key: idempotencyKey,
    ...messageField(options),
  });
  return context.pipeline.transport.run(call, context.credentials, options, (answer) => {
    const { version = 0, revision = 0 } = parseReply('Patch', answer);
    return { version, revision };
  });
}

/** Whether the caller's own conditions rule out this entry. */
function conditionsFail({ ifRevision, ifVersion, ifExists }: PatchOptions, entry: Entry): boolean {
  const { revision, version } = entry;
  return (
    ifExists === false ||
    (ifRevision ?? revision) !== revision ||
    (ifVersion ?? version) !== version
  );
}

function applyMergePatch(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch;
  const members = new Map(Object.entries(isRecord(target) ? target : {}));
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) members.delete(name);
    else members.set(name, applyMergePatch(members.get(name), value));
  }
  return Object.fromEntries(members);
}
