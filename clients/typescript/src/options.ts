/** What calls can be given, and the rules that check it. */
import {
  checkBoolean,
  checkCount,
  checkName,
  checkObject,
  checkPrintable,
  checkText,
  invalid,
  rule,
  type Rules,
  shown,
  unsupported,
} from './checks.ts';
import { checkDuration, checkTimeout, type Duration } from './duration.ts';
import type { Conditions, Consistency } from './gen/operations.ts';
import type { CallOptions } from './http/transport.ts';

/** All that are given must hold, or the call throws `CONDITION_FAILED`. */
export interface WriteConditions {
  /** The revision of the entry that the change is based on; 0: the key does not exist. */
  readonly ifRevision?: number;
  /** 0: the key does not exist. */
  readonly ifVersion?: number;
  readonly ifExists?: boolean;
}

export interface WriteOptions extends CallOptions, WriteConditions {
  /**
   * The same write with the same key is applied once within 24 hours, or within the time at its end, as in `8f2c;ttl=10m`, also
   * when another process retries it. By default each call has a key of its own.
   */
  readonly idempotencyKey?: string;
}

export interface SetOptions {
  /** 0: the key does not expire. */
  readonly ttl?: Duration;
  readonly contentType?: string;
  /** `gzip`, `br` or `zstd`: the value is compressed so already. */
  readonly contentEncoding?: string;
  readonly tags?: Readonly<Record<string, string>>;
  /** The lease that the key ends with, or its id. */
  readonly lease?: number | { readonly id: number };
}

export interface PutOptions extends WriteOptions, Omit<SetOptions, 'ttl'> {
  /** `keep` leaves the expiry that the key has; without, or 0: the key does not expire. */
  readonly ttl?: Duration | 'keep';
}

/** Marks the options of a collection's put: a string that a schema of the store refuses as text is sent again as JSON. */
export const JSON_IF_REQUIRED = Symbol('JSON if required');

export type DeleteOptions = WriteOptions;

export interface IncrementOptions extends CallOptions {
  /** Applies only if the increment creates the key. An existing key keeps its expiry, so `keep` is the default. */
  readonly ttl?: Duration | 'keep';
}

export interface ReadOptions extends CallOptions {
  /** By default `linearizable`: all that any client has written before. */
  readonly consistency?: Consistency;
  /** Not older than this revision. */
  readonly minRevision?: number;
  /** As it was at this revision. */
  readonly revision?: number;
  /**
   * Values above 320 KiB are not read: `entry.size` says how large they are, and `entry.stream()` reads them. Without it entries
   * are whole.
   */
  readonly omitLarge?: boolean;
}

export interface ListOptions extends ReadOptions {
  readonly reverse?: boolean;
  /** Of what is listed, all pages together. */
  readonly limit?: number;
  /** Continues after the page that had it as `nextCursor`. */
  readonly cursor?: string | undefined;
}

/** Null is no signal, as in `fetch`. */
export const checkSignal = rule(
  'an AbortSignal',
  (value) => value === null || (typeof value === 'object' && 'throwIfAborted' in value),
);

export function checkTags(tags: unknown, name: string): void {
  if (tags === null) return;
  checkObject(tags, name);
  for (const [tag, text] of Object.entries(tags as object)) {
    // Why: in a URL, the name ends there.
    if (tag.includes('=')) throw invalid(`the name of a tag cannot have "=": ${shown(tag)}`);
    checkText(text, `the tag ${shown(tag)}`);
  }
}

const CONSISTENCIES: readonly unknown[] = ['linearizable', 'lease', 'session', 'eventual'];

export const CALL_RULES: Rules = {
  timeout: checkTimeout,
  signal: checkSignal,
  retry: checkBoolean,
};

export const HISTORY_RULES: Rules = { ...CALL_RULES, omitLarge: checkBoolean };

export const READ_RULES: Rules = {
  ...HISTORY_RULES,
  consistency: rule(`one of ${CONSISTENCIES.join(', ')}`, (value) => CONSISTENCIES.includes(value)),
  minRevision: checkCount,
  revision: checkCount,
};

export const LIST_RULES: Rules = {
  ...READ_RULES,
  reverse: checkBoolean,
  cursor: (value, name) => value === null || checkText(value, name),
  limit: (value, name) => value === Infinity || checkCount(value, name),
};

export const WRITE_RULES: Rules = {
  ...CALL_RULES,
  ifRevision: checkCount,
  ifVersion: checkCount,
  ifExists: checkBoolean,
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
  lease: (lease, name) =>
    checkCount((lease as { readonly id?: unknown } | null)?.id ?? lease, name),
};

function checkTtlOrKeep(ttl: unknown, name: string): void {
  if (ttl !== 'keep') checkDuration(ttl, name);
}

export const PUT_RULES: Rules = {
  ...WRITE_RULES,
  ...CONTENT_RULES,
  ttl: checkTtlOrKeep,
};

function noConditions(remedy: string): Rules {
  const refuse = unsupported(remedy);
  return { ifRevision: refuse, ifVersion: refuse, ifExists: refuse };
}

export const UPDATE_RULES: Rules = {
  ...PUT_RULES,
  ...noConditions('let the function decide, which is given the entry'),
};

export const SET_RULES: Rules = { ...CONTENT_RULES, ...noConditions('use atomic().check()') };

/** Of writes other than `put` and `delete`. To ignore these options would write more, or for longer, than the caller allowed. */
export const PLAIN_WRITE_RULES: Rules = {
  ...CALL_RULES,
  ...noConditions('use atomic().check()'),
  idempotencyKey: unsupported('use call() with the field idempotency_key'),
  ttl: unsupported('use expire(key, ttl)'),
};

export const INCREMENT_RULES: Rules = { ...PLAIN_WRITE_RULES, ttl: checkTtlOrKeep };

/** Without what else the options have. */
export function callOptionsOf({ timeout, signal, retry }: CallOptions): CallOptions {
  return {
    ...(timeout !== undefined && { timeout }),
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

export function leaseField({ lease }: Pick<SetOptions, 'lease'>): { readonly lease?: number } {
  return lease === undefined ? {} : { lease: typeof lease === 'number' ? lease : lease.id };
}

export function readFields({ consistency, minRevision, revision }: ReadOptions) {
  return {
    ...(consistency && { consistency }),
    ...(minRevision && { min_revision: minRevision }),
    ...(revision && { revision }),
  };
}
