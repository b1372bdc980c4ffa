/** Yields the pages of a listing. All pages read the same revision. */
import type { Call } from '../http/operation-call.ts';
import { checkOptions } from '../model/checks.ts';
import type { JsonEntry } from '../model/entry.ts';
import {
  callOptionsOf,
  LIST_RULES,
  type ListOptions,
  READ_RULES,
  type ReadOptions,
  readRequestFields,
} from '../model/options.ts';
import { type JsonPage, PAGE_MAX } from '../model/page.ts';
import { type KeyRange, type Range, rangeOf } from '../model/range.ts';

export async function* pagesOf(
  call: Call,
  range: Range,
  options: ListOptions,
  keysOnly = false,
): AsyncGenerator<JsonPage, void, undefined> {
  checkOptions(options, LIST_RULES);
  const { reverse = false, limit = Infinity } = options;
  let left = limit;
  let { cursor } = options;
  while (left > 0) {
    // Every page uses the same limit, because a cursor is tied to the request that produced it.
    const request = {
      ...range,
      ...readRequestFields(options),
      reverse,
      keys_only: keysOnly,
      limit: Math.min(limit, PAGE_MAX),
      ...(cursor !== undefined && { cursor }),
    };
    const {
      entries = [],
      revision = 0,
      next_cursor,
    } = await call('List', request, callOptionsOf(options));
    yield {
      revision,
      entries: entries.slice(0, left) as readonly JsonEntry[],
      nextCursor: next_cursor,
    };
    left -= entries.length;
    if (next_cursor === undefined) return;
    cursor = next_cursor;
  }
}

export async function countKeys(
  call: Call,
  range: KeyRange,
  options: ReadOptions,
): Promise<number> {
  checkOptions(options, READ_RULES);
  const request = { ...rangeOf(range), ...readRequestFields(options), count_only: true };
  return (await call('List', request, callOptionsOf(options))).count ?? 0;
}
