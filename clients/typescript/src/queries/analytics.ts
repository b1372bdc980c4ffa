/**
 * Computes usage and aggregates over any number of keys, by adding up the pages of a scan. All
 * pages read the same revision.
 */
import type { OperationName, ReplyOf, RequestOf } from '../http/operation-call.ts';
import { checkCount, checkOptions, checkText, type Rules } from '../model/checks.ts';
import { CALL_RULES, type CallOptions } from '../model/options.ts';
import { checkReadTime, type ReadTime, timeField } from '../model/read-time.ts';

/** The part of the client that this module needs. */
export interface Caller {
  call<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    options?: CallOptions,
  ): Promise<ReplyOf<Name>>;
}

/** `timeout` is for each page. */
export interface UsageOptions extends CallOptions {
  /** The folder separator. Default: `/`. If empty, keys are not grouped into folders. */
  readonly delimiter?: string;
  /** The maximum number of `groups`: 100 by default, at most 1,000. */
  readonly limit?: number;
  readonly revision?: number;
  readonly time?: ReadTime;
}

export interface Usage {
  readonly keys: number;
  /** The total size of keys and values. */
  readonly bytes: number;
  /** Folders, and keys outside any folder, largest first. */
  readonly groups: readonly {
    readonly name: string;
    readonly folder: boolean;
    readonly keys: number;
    readonly bytes: number;
  }[];
  readonly revision: number;
}

/** `timeout` is for each page. */
export interface AggregateOptions extends CallOptions {
  /**
   * A JSON pointer to the number to aggregate, such as `/price`. By default the whole value is that
   * number. With `groupBy` and no `field`, the keys are only counted.
   */
  readonly field?: string;
  /**
   * A JSON pointer to the member by which keys are grouped. The member must be a string, an integer
   * or a boolean.
   */
  readonly groupBy?: string;
  readonly revision?: number;
  readonly time?: ReadTime;
}

/** Only `count` is set if no number was aggregated. */
export interface Figures {
  readonly count: number;
  readonly sum?: number;
  readonly min?: number;
  readonly max?: number;
}

export interface Aggregate extends Figures {
  readonly groups: readonly (Figures & { readonly group: string | number | boolean })[];
  /** The keys that were excluded from the figures, by reason. */
  readonly skipped: readonly {
    readonly reason: string;
    readonly keys: number;
    readonly firstKey: string;
  }[];
  readonly revision: number;
}

const SCAN_RULES: Rules = { ...CALL_RULES, revision: checkCount, time: checkReadTime };
const GROUPS_DEFAULT = 100;

export async function usageOf(kv: Caller, prefix: string, options: UsageOptions): Promise<Usage> {
  checkText(prefix, 'the prefix');
  checkOptions(options, { ...SCAN_RULES, delimiter: checkText, limit: checkCount });
  // In a request, 0 stands for the default limit, and for the current revision.
  const { delimiter = '/', limit = 0, revision = 0, time, ...callOptions } = options;
  const request = { prefix, delimiter, limit, revision, ...timeField(time), paged: true };
  let usage: Usage = { keys: 0, bytes: 0, groups: [], revision };
  for await (const page of replyPages(kv, 'Usage', request, callOptions)) {
    const { keys, bytes, groups } = page as Usage;
    // The store reports each group whole, in one page. So groups need no merging, and only the
    // largest so far must be kept.
    const sorted = [...usage.groups, ...groups].sort((a, b) => b.bytes - a.bytes);
    usage = {
      keys: usage.keys + keys,
      bytes: usage.bytes + bytes,
      groups: sorted.slice(0, limit || GROUPS_DEFAULT),
      revision: page.revision ?? 0,
    };
  }
  return usage;
}

export async function aggregateOf(
  kv: Caller,
  prefix: string,
  options: AggregateOptions,
): Promise<Aggregate> {
  checkText(prefix, 'the prefix');
  checkOptions(options, { ...SCAN_RULES, field: checkText, groupBy: checkText });
  const {
    field = '',
    groupBy = '',
    revision: requestedRevision = 0,
    time,
    ...callOptions
  } = options;
  const request = {
    prefix,
    field,
    group_by: groupBy,
    revision: requestedRevision,
    ...timeField(time),
    paged: true,
  };
  // Keyed by the JSON text of each group's value, which is how the store reports it.
  const groups = new Map<string, Figures>();
  const skipped = new Map<string, Aggregate['skipped'][number]>();
  let totals: Figures | undefined;
  let revision = 0;
  for await (const page of replyPages(kv, 'Aggregate', request, callOptions)) {
    totals = mergeFigures(totals, page);
    revision = page.revision ?? 0;
    for (const { group = '', ...figures } of page.groups ?? []) {
      groups.set(group, mergeFigures(groups.get(group), figures));
    }
    for (const { reason = '', keys = 0, first_key = '' } of page.skipped ?? []) {
      const { keys: before = 0, firstKey = first_key } = skipped.get(reason) ?? {};
      skipped.set(reason, { reason, keys: before + keys, firstKey });
    }
  }
  const sorted = [...groups].sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    ...(totals as Figures),
    groups: sorted.map(([group, figures]) => ({ group: JSON.parse(group) as string, ...figures })),
    skipped: [...skipped.values()],
    revision,
  };
}

function mergeFigures(before: Figures = { count: 0 }, page: Partial<Figures>): Figures {
  const count = before.count + (page.count ?? 0);
  if (page.sum === undefined) return { ...before, count };
  return {
    count,
    sum: (before.sum ?? 0) + page.sum,
    min: Math.min(before.min ?? Infinity, page.min ?? Infinity),
    max: Math.max(before.max ?? -Infinity, page.max ?? -Infinity),
  };
}

export async function* replyPages<Name extends 'Usage' | 'Aggregate' | 'SeriesGet' | 'List'>(
  kv: Caller,
  name: Name,
  request: RequestOf<Name>,
  options: CallOptions,
): AsyncGenerator<ReplyOf<Name>, void> {
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page: ReplyOf<Name> = await kv.call(name, { ...request, cursor }, options);
    yield page;
    cursor = page.next_cursor;
  }
}
