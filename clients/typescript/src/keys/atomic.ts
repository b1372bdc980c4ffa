/**
 * Several changes that are made together or not at all: `kv.atomic().check(…).set(…).commit()`. Nothing is sent before
 * `commit`.
 */
import type {
  Compare,
  RangeCondition,
  TransactionOperation,
  TransactionResult,
} from '../gen/operations.ts';
import {
  checkCount,
  checkInteger,
  checkMembers,
  checkName,
  checkOptions,
  givenOptions,
  describeValue,
  invalid,
  rule,
} from '../model/checks.ts';
import { wholeSeconds } from '../model/duration.ts';
import { Entry, type JsonEntry } from '../model/entry.ts';
import {
  type CallOptions,
  checkTtlOrKeep,
  leaseField,
  messageField,
  type MessageOptions,
  PLAIN_WRITE_RULES,
  type PutOptions,
  type ReadOptions,
  SET_RULES,
  type SetOptions,
} from '../model/options.ts';
import { asKvError } from '../model/partial-writes.ts';
import { type KeyRange, rangeOf } from '../model/range.ts';
import { encodeValue, jsonBytesOf } from '../model/value.ts';

/** The options of a put in a transaction. */
export type ContentOptions = Pick<PutOptions, keyof SetOptions>;

export interface Check {
  readonly key: string;
  /** The revision of the entry that the change is based on. 0 requires that the key does not exist. */
  readonly revision: number;
}

const validateCheck = rule(
  'an entry, or { key, revision: 0 } for a key that does not exist',
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);

/** What a listing has shown of a range. */
export interface RangeState {
  /** The revision of the listing. */
  readonly revision: number;
  /** The number of keys in all its pages. */
  readonly count: number;
}

/** A lock or a leadership, as a transaction can require it. */
export interface Held {
  readonly name: string;
  readonly namespaceName: string | undefined;
  /** The fencing revision, at which the lock's key was created. */
  readonly revision: number;
}

const validateHeld = rule('a lock or a leadership', (value) => {
  const { name, revision = 0 } = (value ?? {}) as Partial<Held>;
  return typeof name === 'string' && revision > 0;
});

/** `ok` is false when a check failed: nothing was changed then. */
export type Committed =
  | {
      readonly ok: true;
      readonly revision: number;
      /** One result for each operation, in order. */
      readonly results: readonly OperationResult[];
    }
  | {
      readonly ok: false;
      readonly revision: number;
      /** Reads which checks of keys have failed, each with the revision that the key had at the commit. */
      failedChecks(options?: CallOptions): Promise<Check[]>;
    };

type ReadKey = (key: string, options: ReadOptions) => Promise<Entry | undefined>;

export interface OperationResult {
  readonly key: string;
  /** The key's new version, after `set` or `add`. */
  readonly version?: number;
  /** Whether the key existed before `delete`. */
  readonly existed?: boolean;
  /** The sum after `add`. */
  readonly number?: number;
  /** The entry that `get` has read, or undefined if there is no such key. */
  readonly entry?: Entry;
}

/** The API's request: the operations in `success` run if all comparisons in `compare` hold. */
interface Transaction {
  readonly if_unchanged?: readonly RangeCondition[];
  readonly compare: readonly Compare[];
  readonly success: readonly TransactionOperation[];
  readonly message?: string;
}

export interface TransactionReply {
  readonly succeeded?: boolean;
  readonly revision?: number;
  readonly results?: readonly TransactionResult[];
}

export class Atomic {
  readonly #send: (transaction: Transaction, options: CallOptions) => Promise<TransactionReply>;
  /** Converts an entry of the reply, and fetches its value if that was too large to be included. */
  readonly #completeEntry: (json: JsonEntry, options: CallOptions) => Entry | Promise<Entry>;
  /** Used only to refuse a check of an entry from another namespace. */
  readonly #namespace: string | undefined;
  readonly #read: ReadKey;
  readonly #comparisons: Compare[] = [];
  readonly #ranges: RangeCondition[] = [];
  readonly #operations: TransactionOperation[] = [];

  constructor(
    send: (transaction: Transaction, options: CallOptions) => Promise<TransactionReply>,
    complete: (json: JsonEntry, options: CallOptions) => Entry | Promise<Entry>,
    namespace?: string,
    read: ReadKey = () => Promise.reject(invalid('failedChecks needs kv.atomic()')),
  ) {
    this.#send = send;
    this.#completeEntry = complete;
    this.#namespace = namespace;
    this.#read = read;
  }

  /**
   * Requires that keys are unchanged since they were read: `check(entry)`, or `check({ key,
   * revision: 0 })` for a key that did not exist.
   */
  check(...checks: readonly Check[]): this {
    for (const check of checks) {
      validateCheck(check, 'a check');
      const key = this.#keyOf(check);
      const { revision } = check;
      checkName(key, 'the key');
      checkCount(revision, 'the revision of a check');
      this.#comparisons.push({ key, target: 'mod_revision', number: revision });
    }
    return this;
  }

  /** Requires that no key of a range was written, deleted or has expired since it was listed. */
  checkRange(range: KeyRange, listed: RangeState): this {
    checkMembers(listed, 'the state of a range', { revision: checkCount, count: checkCount });
    const { revision, count } = listed;
    checkCount(revision, 'the revision of a range');
    checkCount(count, 'the count of a range');
    this.#ranges.push({ ...rangeOf(range), revision, count });
    return this;
  }

  /** Requires that a lock or a leadership is still held. */
  holding(lock: Held): this {
    this.#comparisons.push(holdingComparison(lock, this.#namespace));
    return this;
  }

  set(key: string, value: unknown, options: ContentOptions = {}): this {
    this.#operations.push(putOperation(key, value, options));
    return this;
  }

  /** The same as `set`. */
  put(key: string, value: unknown, options?: ContentOptions): this {
    return this.set(key, value, options);
  }

  delete(key: string): this;
  delete(key: string, options?: unknown): this {
    checkName(key, 'the key');
    checkNoOptions(options);
    this.#operations.push({ type: 'delete', key });
    return this;
  }

  /** Adds to an integer; a missing key counts as 0. `ttl` applies only if this creates the key. */
  add(key: string, by = 1, options: Pick<PutOptions, 'ttl'> = {}): this {
    checkName(key, 'the key');
    checkInteger(by, 'the amount');
    const { ttl = 'keep' } = givenOptions(options, { ttl: checkTtlOrKeep });
    this.#operations.push({
      type: 'add',
      key,
      by,
      ...(ttl !== 'keep' && { ttl_seconds: wholeSeconds(ttl) }),
    });
    return this;
  }

  /** Reads a key, including the effects of the earlier operations in this transaction. */
  get(key: string): this {
    checkName(key, 'the key');
    this.#operations.push({ type: 'get', key });
    return this;
  }

  async commit(options: MessageOptions = {}): Promise<Committed> {
    checkOptions(options, PLAIN_WRITE_RULES);
    const transaction = {
      ...(this.#ranges.length > 0 && { if_unchanged: [...this.#ranges] }),
      compare: [...this.#comparisons],
      success: this.#operations,
      ...messageField(options),
    };
    const { succeeded, revision = 0, results = [] } = await this.#send(transaction, options);
    if (succeeded !== true)
      return failedCommit(transaction.compare, revision, this.#read, this.#onlyReads);
    const parsed = results.map(async ({ key = '', entry, version, existed, number }) => ({
      key,
      ...(version !== undefined && { version }),
      ...(existed !== undefined && { existed }),
      ...(number !== undefined && { number }),
      ...(entry && { entry: await this.#entryOf(entry as JsonEntry, options) }),
    }));
    return { ok: true, revision, results: await Promise.all(parsed) };
  }

  get #onlyReads(): boolean {
    return this.#operations.every(({ type }) => type === 'get');
  }

  /**
   * Reads a large value after the commit. If the transaction has written, it must not fail any more,
   * so the entry carries the error instead.
   */
  async #entryOf(json: JsonEntry, options: CallOptions): Promise<Entry> {
    try {
      return await this.#completeEntry(json, options);
    } catch (thrown) {
      if (this.#onlyReads) throw thrown;
      return new Entry(json, { readError: asKvError(thrown) });
    }
  }

  /**
   * Returns the full key that a check refers to. A check may be an `Entry`, or a watch event that
   * has one in `entry`. If the entry comes from a collection (a view of the keys under one prefix),
   * its `key` lacks that prefix, so `fullKey` is used.
   */
  #keyOf(check: Check): string {
    const entry = 'entry' in check ? check.entry : check;
    if (!(entry instanceof Entry) || entry.key !== check.key) return check.key;
    const { fullKey, namespace } = entry;
    if (this.#namespace === undefined || namespace === this.#namespace) return fullKey;
    throw otherNamespaceError(fullKey, namespace, this.#namespace);
  }
}

/**
 * The keys are read on demand, so that a loop which only retries pays nothing for them.
 *
 * A transaction that only reads may be decided without the log. It then leaves expired keys in
 * place, where a read at its revision finds them. So a key with an expiry that is gone by now counts
 * as expired, unless no check would have failed then.
 */
function failedCommit(
  comparisons: readonly Compare[],
  revision: number,
  read: ReadKey,
  onlyReads: boolean,
): Committed {
  const failuresOf = (entries: readonly (Entry | undefined)[]): Check[] =>
    comparisons.flatMap(({ key, target, number }, index) => {
      const entry = entries[index];
      const actual = target === 'create_revision' ? entry?.createRevision : entry?.revision;
      return (actual ?? 0) === number ? [] : [{ key, revision: entry?.revision ?? 0 }];
    });
  const failedChecks = async (options?: CallOptions): Promise<Check[]> => {
    const now = { ...options, omitLarge: true };
    // A read takes revision 0 for the newest one.
    const readAtCommit = async ({ key }: Compare) =>
      revision === 0 ? undefined : read(key, { ...now, revision });
    const unlessExpired = async (entry: Entry | undefined) => {
      if (!onlyReads || entry?.expiresAt === undefined) return entry;
      const current = await read(entry.key, now);
      return current?.createRevision === entry.createRevision ? entry : undefined;
    };
    const stored = await Promise.all(comparisons.map(readAtCommit));
    const failures = failuresOf(await Promise.all(stored.map(unlessExpired)));
    return failures.length > 0 ? failures : failuresOf(stored);
  };
  // The result stays plain data, which can be compared and cloned.
  const result: Committed = { ok: false, revision, failedChecks };
  return Object.defineProperty(result, 'failedChecks', { enumerable: false });
}

/** In other libraries, `transaction` takes a function, operations or options. */
export function checkNoArgument(argument: unknown): void {
  if (typeof argument === 'function')
    throw invalid('atomic() and transaction() take no function: use kv.transact(async (tx) => …)');
  if (argument !== undefined)
    throw invalid('atomic() and transaction() take no argument: pass options to commit()');
}

/** A delete in a transaction takes no options. The index that `forEach` passes is not one. */
export function checkNoOptions(options: unknown): void {
  if (typeof options === 'object')
    throw invalid(
      'the delete of a transaction takes only a key: for a condition, use check() or tx.get()',
    );
}

export function putOperation(
  key: string,
  value: unknown,
  options: ContentOptions = {},
): TransactionOperation {
  checkName(key, 'the key');
  const given = givenOptions(options, SET_RULES);
  const { ttl, contentType, contentEncoding, tags } = given;
  const encoded = encodeValue(value, contentType);
  return {
    type: 'put',
    key,
    ...jsonBytesOf(encoded),
    content_type: encoded.contentType,
    ...(contentEncoding !== undefined && { content_encoding: contentEncoding }),
    ...(ttl === 'keep'
      ? { keep_ttl: true }
      : ttl !== undefined && { ttl_seconds: wholeSeconds(ttl) }),
    ...(tags && { tags: { ...tags } }),
    ...leaseField(given),
  };
}

export function holdingComparison(lock: Held, namespace?: string): Compare {
  validateHeld(lock, 'the argument of holding');
  const { name, namespaceName = namespace, revision } = lock;
  if (namespace !== undefined && namespaceName !== namespace)
    throw otherNamespaceError(name, namespaceName, namespace);
  return { key: name, target: 'create_revision', number: revision };
}

function otherNamespaceError(key: string, its: string | undefined, ours: string): Error {
  return invalid(
    `${describeValue(key)} is in the namespace ${describeValue(its)}: a transaction in ${describeValue(ours)} cannot check it`,
  );
}
