/**
 * JSON merge patches (RFC 7396). The store applies them, so members that a patch does not mention
 * keep their exact JSON text.
 *
 * A collection must check the result against its schema first. For a collection, the client
 * therefore also applies the patch to a copy that it has read, only for that check.
 */
import { undefinedIfNotFound, type NamespacedKey, buildGetItem } from '../calls/single-keys.ts';
import type { Connection } from '../connection.ts';
import type { Credentials } from '../http/credentials.ts';
import { buildHttpCall, parseReply } from '../http/operation-call.ts';
import {
  checkName,
  checkOptions,
  invalid,
  type Rules,
  describeValue,
  unsupported,
} from '../model/checks.ts';
import { ConflictBackoff, isLostRace } from '../model/conflicts.ts';
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import { toJson } from '../model/json.ts';
import { callOptionsOf, conditionsOf, WRITE_RULES, type WriteOptions } from '../model/options.ts';
import { isRecord } from '../model/plain-data.ts';
import { tryParseJson, isBytes } from '../model/value.ts';
import type { Written } from '../model/written.ts';
import { sleep } from '../runtime/timer.ts';

/** Every member is optional, and `null` removes it. An array is replaced as a whole. */
export type MergePatch<Value> = Value extends readonly unknown[] | Date
  ? Value
  : Value extends object
    ? { readonly [Name in keyof Value]?: MergePatch<Value[Name]> | null | undefined }
    : Value;

export type PatchOptions = WriteOptions;

/** The internal option through which a collection passes its schema check. */
export const CHECK_RESULT = Symbol('check result');

/** Checks the patched value, and throws to refuse it. */
type ResultCheck = (result: unknown) => unknown;

const RULES: Rules = {
  ...WRITE_RULES,
  // `ttl` is refused because of older gateways without patch support. They would set the time to
  // live, ignore the patch, and report success.
  ttl: unsupported('the key keeps its time to live, which expire() and update() change'),
  tags: unsupported('use update()'),
  lease: unsupported('use update()'),
};

export class Patch {
  readonly #connection: Connection;
  readonly #credentials: Credentials;
  readonly #target: NamespacedKey;
  readonly #json: string;
  readonly #options: PatchOptions & { readonly [CHECK_RESULT]?: ResultCheck };

  constructor(
    connection: Connection,
    credentials: Credentials,
    place: NamespacedKey,
    patch: unknown,
    options: PatchOptions,
  ) {
    checkName(place.key, 'the key');
    checkOptions(options, RULES);
    // As a patch, a string would replace the whole value.
    if (typeof patch === 'string')
      throw invalid('a patch must not be a string: pass the object itself, or use put()');
    const json = isBytes(patch) ? undefined : toJson(patch);
    if (json === undefined)
      throw invalid(`a patch must be a JSON value, not ${describeValue(patch)}`);
    this.#connection = connection;
    this.#credentials = credentials;
    this.#target = place;
    this.#json = json;
    this.#options = { ...options };
  }

  apply(): Promise<Written> {
    const options = this.#options;
    const check = options[CHECK_RESULT];
    if (check !== undefined) return this.#applyChecked(check);
    return this.#connection.order.run(this.#claim, options, () => this.#send(options));
  }

  /**
   * Reads the entry, runs `check` on the patched value, and sends the patch on condition that the
   * revision is unchanged. Retries if another write came first.
   */
  #applyChecked(check: ResultCheck): Promise<Written> {
    const options = this.#options;
    // An idempotency key cannot work here: a retry would send another `ifRevision`, and so be a
    // different request.
    if (options.idempotencyKey !== undefined) {
      throw invalid('the patch of a collection does not support idempotencyKey: use kv.patch()');
    }
    // Calls on one key wait in a queue. This call keeps its position there from its read to its
    // write, unless the application's check takes too long.
    return this.#connection.order.runSteps(this.#claim, options, async (position) => {
      const backoff = new ConflictBackoff();
      for (;;) {
        const entry = await position.runStep(() => this.#read());
        const stored = tryParseJson(entry.text());
        // If the stored value is not JSON, skip the check: the store will refuse the patch anyway.
        if (stored !== undefined) {
          const patched = applyMergePatch(stored, tryParseJson(this.#json));
          await position.holdDuring(check(patched));
        }
        const guarded = { ...options, ifRevision: options.ifRevision ?? entry.revision };
        try {
          return await position.runStep(() => this.#send(guarded));
        } catch (thrown) {
          // Only the condition that was added above justifies a retry, not the caller's own.
          if (!isLostRace(thrown) || conditionsFail(options, entry)) throw thrown;
        }
        await sleep(backoff.nextMs(), options.signal);
      }
    });
  }

  /** Tells `connection.order` which key this call writes, so that calls on that key run in order. */
  get #claim() {
    return { namespace: this.#target.namespace, keys: [this.#target.key], isWrite: true };
  }

  async #read(): Promise<Entry> {
    const { gets } = this.#connection;
    const read = buildGetItem(this.#target, callOptionsOf(this.#options));
    const entry = (await undefinedIfNotFound(gets.run(read, this.#credentials))) as
      Entry | undefined;
    if (entry !== undefined)
      return this.#connection.largeValues(this.#credentials).loadValue(entry, read.options);
    throw new KvError(
      'KEY_NOT_FOUND',
      `there is no key ${describeValue(this.#target.key)} to patch`,
    );
  }

  #send(options: PatchOptions): Promise<Written> {
    const { idempotencyKey = '' } = options;
    const call = buildHttpCall('Patch', {
      ...this.#target,
      patch: this.#json,
      conditions: conditionsOf(options) ?? {},
      idempotency_key: idempotencyKey,
    });
    return this.#connection.transport.run(call, this.#credentials, options, (answer) => {
      const { version = 0, revision = 0 } = parseReply('Patch', answer);
      return { version, revision };
    });
  }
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
