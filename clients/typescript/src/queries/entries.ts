/** Turns the pages of a listing or of an index query into what the client's methods return. */
import type { CallContext } from '../calls/call-context.ts';
import type { Call } from '../http/operation-call.ts';
import { checkObject } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';
import type { ListOptions } from '../model/options.ts';
import { type JsonPage, type Page, type PageOptions, readPage } from '../model/page.ts';
import { type KeyRange, rangeOf } from '../model/range.ts';
import { type FindOptions, indexQueryPages } from './find.ts';
import { pagesOf } from './listing.ts';
import { checkExact, type ExactMatch, type Match } from './match.ts';

export async function* entriesOf<Value>(
  context: CallContext,
  pages: Pages,
  options: ListOptions,
): AsyncGenerator<Entry<Value>, void, undefined> {
  for await (const { entries } of pages(context.call, options)) {
    for (const json of entries) yield await context.entryOf<Value>(json, options);
  }
}

export async function* keysOf(
  context: CallContext,
  pages: Pages,
  options: ListOptions,
): AsyncGenerator<string, void> {
  for await (const { entries } of pages(context.call, options)) {
    for (const { key } of entries) yield key;
  }
}

export function pageOfEntries<Value>(
  context: CallContext,
  pages: Pages,
  options: PageOptions,
): Promise<Page<Entry<Value>>> {
  return readPage(
    (given) => pages(context.call, given),
    options,
    (json) => context.entryOf<Value>(json, options),
  );
}

export function pageOfKeys(
  context: CallContext,
  pages: Pages,
  options: PageOptions,
): Promise<Page<string>> {
  return readPage(
    (given) => pages(context.call, given),
    options,
    ({ key }) => key,
  );
}

export async function firstMatch<Value>(
  context: CallContext,
  index: string,
  match: ExactMatch,
  options: Omit<FindOptions, 'limit'>,
): Promise<Entry<Value> | undefined> {
  checkObject(options, 'options');
  checkExact(match);
  const found = entriesOf<Value>(context, matches(index, match), { ...options, limit: 1 });
  for await (const entry of found) return entry;
  return undefined;
}

/** Checks its arguments only when it is called, so that a listing throws only when it is iterated. */
type Pages = (call: Call, options: ListOptions) => AsyncGenerator<JsonPage, void>;

export function entriesIn(range: KeyRange): Pages {
  return (call, options) => pagesOf(call, rangeOf(range), options);
}

export function keysIn(range: KeyRange): Pages {
  return (call, options) => pagesOf(call, rangeOf(range), options, /* keysOnly */ true);
}

export function matches(index: string, match: Match): Pages {
  return (call, options) => indexQueryPages(call, index, match, options);
}
