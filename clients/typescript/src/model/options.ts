/** The options of calls, the rules that validate them, and their conversion to request fields. */
import type { Conditions, Consistency } from '../gen/operations.ts';
import {
  checkBoolean,
  checkCount,
  checkName,
  checkObject,
  checkPrintable,
  checkText,
  describeValue,
  invalid,
  rule,
  type Rules,
  unsupported,
} from './checks.ts';
import { checkDuration, checkTimeout, type Duration } from './duration.ts';
import { guard } from './guards.ts';
import { checkReadTime, type ReadTime, timeField } from './read-time.ts';

/** Options that every call accepts. */
export interface CallOptions {
  /** The timeout of the whole call, including retries. Defaults to the client's timeout. */
  readonly timeout?: Duration;
  /** Replaces the default of 10 seconds. A timeout that the call or the client sets wins. */
  readonly defaultTimeout?: Duration;
  readonly signal?: AbortSignal;
  /** If false, the call is not retried. */
  readonly retry?: boolean;
}

/** All given conditions must hold, or the call throws `CONDITION_FAILED`. */
export interface WriteConditions {
  /** The revision of the entry that the change is based on. 0 requires that the key does not exist. */
  readonly ifRevision?: number;
  /** The version that the key must have. 0 requires that the key does not exist. */
  readonly ifVersion?: number;
  readonly ifExists?: boolean;
}

/** Options that every write of keys accepts. */
export interface MessageOptions extends CallOptions {
  /** The reason for the write, at most 1,024 bytes. It is stored with the revision, and shown in history. */
  readonly message?: string | null | undefined;
}

export interface WriteOptions extends MessageOptions, WriteConditions {
  /**
   * A write with the same idempotency key is applied only once, even if another process retries it.
   * The idempotency key is remembered for 24 hours, or for the time in its suffix, as in
   * `8f2c;ttl=10m`. By default each call gets its own idempotency key.
   */
  readonly idempotencyKey?: string;
}

export interface SetOptions {
  /** The time to live. 0 means no expiry. */
  readonly ttl?: Duration;
  readonly contentType?: string;
  /** The compression that the caller has already applied to the value: `gzip`, `br` or `zstd`. */
  readonly contentEncoding?: string;
  readonly tags?: Readonly<Record<string, string>>;
  /** A lease, or the id of a lease. The key expires with that lease. */
  readonly lease?: number | { readonly id: number };
}

export interface PutOptions extends WriteOptions, Omit<SetOptions, 'ttl'> {
  /** The time to live. `keep` preserves the key's current expiry. If absent or 0, the key does not expire. */
  readonly ttl?: Duration | 'keep' | null;
}

export type DeleteOptions = WriteOptions;

export interface IncrementOptions extends MessageOptions {
  /**
   * The time to live of a key that the increment creates. An existing key always keeps its expiry,
   * so passing `keep` is the same as omitting this option.
   */
  readonly ttl?: Duration | 'keep' | null;
}

export interface ReadOptions extends CallOptions {
  /** Default: `linearizable`, which sees every earlier write of any client. */
  readonly consistency?: Consistency;
  /** Reads a state that is at least as new as this revision. */
  readonly minRevision?: number;
  /** Reads the state as of this revision. */
  readonly revision?: number;
  /** Reads the state as of this time: that of the last revision at or before it. Excludes `revision`. */
  readonly time?: ReadTime;
  /**
   * Values above 320 KiB are not read: `entry.size` says how large they are, and `entry.stream()`
   * reads them. By default, all values are read.
   */
  readonly omitLarge?: boolean;
}

export interface ListOptions extends ReadOptions {
  readonly reverse?: boolean;
  /** The maximum number of items, across all pages. */
  readonly limit?: number;
  /** The `nextCursor` of the previous page. */
  readonly cursor?: string | undefined;
}

/** Null means no signal, as in `fetch`. */
export const checkSignal = rule(
  'an AbortSignal',
  (value) => value === null || (typeof value === 'object' && 'throwIfAborted' in value),
);

export function checkTags(tags: unknown, name: string): void {
  if (tags === null) return;
  checkObject(tags, name);
  for (const [tag, text] of Object.entries(tags as object)) {
    // In a URL, the first `=` ends the name of the tag.
    if (tag.includes('='))
      throw invalid(`the name of a tag cannot contain "=": ${describeValue(tag)}`);
    checkText(text, `the tag ${describeValue(tag)}`);
  }
}

const CONSISTENCIES: readonly unknown[] = ['linearizable', 'lease', 'session', 'eventual'];

/** `Rules` maps each option's name to a check, which throws if the value is invalid. */
export const CALL_RULES: Rules = {
  timeout: checkTimeout,
  signal: checkSignal,
  retry: checkBoolean,
  defaultTimeout: checkTimeout,
};

export const HISTORY_RULES: Rules = { ...CALL_RULES, omitLarge: checkBoolean };

export const READ_RULES: Rules = {
  ...HISTORY_RULES,
  consistency: rule(`one of ${CONSISTENCIES.join(', ')}`, (value) => CONSISTENCIES.includes(value)),
  minRevision: checkCount,
  revision: checkCount,
  time: checkReadTime,
};

export const LIST_RULES: Rules = {
  ...READ_RULES,
  reverse: checkBoolean,
  cursor: (value, name) => value === null || checkText(value, name),
  limit: (value, name) => value === Infinity || checkCount(value, name),
};

const MESSAGE_BYTES_MAX = 1_024;

function checkMessage(message: unknown, name: string): void {
  if (message === null) return;
  checkText(message, name);
  const { length } = new TextEncoder().encode(message as string);
  if (length > MESSAGE_BYTES_MAX)
    throw invalid(`the message has ${length} bytes: shorten it to ${MESSAGE_BYTES_MAX}`);
}

export const WRITE_RULES: Rules = {
  ...CALL_RULES,
  message: checkMessage,
  ifRevision: guard(checkCount, 'pass entry?.revision ?? 0'),
  ifVersion: guard(checkCount, 'pass entry?.version ?? 0'),
  ifExists: guard(checkBoolean),
  idempotencyKey: (value, name) => {
    checkName(value, name);
    checkPrintable(value, name);
  },
};

const CONTENT_RULES: Rules = {
  ttl: checkDuration,
  contentType: checkPrintable,
  contentEncoding: checkPrintable,
  tags: checkTags,
  lease: checkLease,
};

function checkLease(lease: unknown, name: string): void {
  const id = (lease as { readonly id?: unknown } | null)?.id ?? lease;
  checkCount(id, name);
  if (id === 0) throw invalid('no lease has the id 0: pass a lease, or leave the option out');
}

export function checkTtlOrKeep(ttl: unknown, name: string): void {
  if (ttl !== 'keep' && ttl !== null) checkDuration(ttl, name);
}

export const PUT_RULES: Rules = {
  ...WRITE_RULES,
  ...CONTENT_RULES,
  ttl: checkTtlOrKeep,
};

function noConditions(remedy: string): Rules {
  const refuse = Object.assign(unsupported(remedy), { isGuard: true });
  return { ifRevision: refuse, ifVersion: refuse, ifExists: refuse };
}

export const UPDATE_RULES: Rules = {
  ...PUT_RULES,
  ...noConditions('check the entry in the update function instead'),
};

const NO_CONDITIONS = noConditions('use atomic().check()');

export const SET_RULES: Rules = { ...CONTENT_RULES, ttl: checkTtlOrKeep, ...NO_CONDITIONS };

/**
 * The rules for the remaining writes, which take only `MessageOptions`. Unsupported options
 * are rejected rather than ignored: the write would otherwise skip a condition, be applied twice,
 * or outlive its `ttl`.
 */
export const PLAIN_WRITE_RULES: Rules = {
  ...CALL_RULES,
  ...NO_CONDITIONS,
  message: checkMessage,
  idempotencyKey: unsupported('use call() with the field idempotency_key'),
  ttl: unsupported('use expire(key, ttl)'),
};

export const INCREMENT_RULES: Rules = { ...PLAIN_WRITE_RULES, ttl: checkTtlOrKeep };

/** Picks only the general call options. */
export function callOptionsOf(options: CallOptions): CallOptions {
  const { timeout, defaultTimeout, signal, retry } = options;
  return {
    ...(timeout !== undefined && { timeout }),
    ...(defaultTimeout !== undefined && { defaultTimeout }),
    ...(signal && { signal }),
    ...(retry !== undefined && { retry }),
  };
}

export function conditionsOf(options: WriteConditions): Conditions | undefined {
  const { ifRevision, ifVersion, ifExists } = options;
  if (ifRevision === undefined && ifVersion === undefined && ifExists === undefined)
    return undefined;
  if (ifRevision === 0 && ifExists === true) {
    throw invalid(
      'ifRevision: 0 means that the key does not exist, which contradicts ifExists: true',
    );
  }
  const exists = ifRevision === 0 ? false : ifExists;
  return {
    ...(exists !== undefined && { exists }),
    ...(ifVersion !== undefined && { version: ifVersion }),
    ...(ifRevision && { mod_revision_in: [ifRevision] }),
  };
}

export function messageField({ message }: MessageOptions): { readonly message?: string } {
  return message ? { message } : {};
}

export function leaseField({ lease }: Pick<SetOptions, 'lease'>): { readonly lease?: number } {
  return lease === undefined ? {} : { lease: typeof lease === 'number' ? lease : lease.id };
}

export function readRequestFields({ consistency, minRevision, revision, time }: ReadOptions) {
  return {
    ...(consistency && { consistency }),
    ...(minRevision && { min_revision: minRevision }),
    ...(revision && { revision }),
    ...timeField(time),
  };
}
