/** Index queries, and paging through their results. All pages read the same revision. */
import type { Call, ReplyOf, RequestOf } from '../http/operation-call.ts';
import { checkName, checkOptions, checkText } from '../model/checks.ts';
import { lacksField } from '../model/earlier-release.ts';
import type { JsonEntry } from '../model/entry.ts';
import {
  type CallOptions,
  callOptionsOf,
  LIST_RULES,
  type ListOptions,
  READ_RULES,
  type ReadOptions,
  readRequestFields,
} from '../model/options.ts';
import { type JsonPage, PAGE_MAX } from '../model/page.ts';
import { type Match, matchRequestFields } from './match.ts';

export interface FindOptions extends ListOptions {
  /** Finds only keys with this prefix. Permissions are needed only for those keys. */
  readonly prefix?: string;
}

export type CountMatchesOptions = ReadOptions & Pick<FindOptions, 'prefix'>;

const COUNT_RULES = { ...READ_RULES, prefix: checkText };
const FIND_RULES = { ...LIST_RULES, prefix: checkText };

export async function* indexQueryPages(
  call: Call,
  name: string,
  match: Match,
  options: FindOptions,
): AsyncGenerator<JsonPage, void, undefined> {
  checkName(name, 'the name of the index');
  checkOptions(options, FIND_RULES);
  const { reverse = false, limit = Infinity, prefix = '' } = options;
  const fields = { name, ...matchRequestFields(match), ...readRequestFields(options), reverse };
  // An empty upper bound matches nothing, but the store would read it as no bound.
  if (fields.to === '') return;
  let remaining = limit;
  let cursor: string | undefined = options.cursor ?? '';
  while (cursor !== undefined && remaining > 0) {
    const request = { ...fields, limit: Math.min(limit, PAGE_MAX), cursor };
    const page: ReplyOf<'IndexQuery'> = await queryTryingPrefix(
      call,
      request,
      prefix,
      callOptionsOf(options),
    );
    const entries = (page.entries ?? []) as readonly JsonEntry[];
    // Filter by prefix here too, because a 0.2.0 gateway cannot, and is asked for all keys instead.
    const wanted = entries.filter(({ key }) => key.startsWith(prefix)).slice(0, remaining);
    yield { entries: wanted, nextCursor: page.next_cursor, revision: page.revision ?? 0 };
    remaining -= wanted.length;
    cursor = page.next_cursor;
  }
}

export async function countMatches(
  call: Call,
  name: string,
  match: Match,
  options: CountMatchesOptions,
): Promise<number> {
  checkName(name, 'the name of the index');
  checkOptions(options, COUNT_RULES);
  const { prefix = '' } = options;
  const request = {
    name,
    ...matchRequestFields(match),
    ...readRequestFields(options),
    prefix,
    count_only: true,
  };
  // An empty upper bound matches nothing, as in `indexQueryPages`.
  if (request.to === '') return 0;
  return (await call('IndexQuery', request, callOptionsOf(options))).count ?? 0;
}

/**
 * A 0.2.0 gateway does not support `prefix`. It is asked for all keys instead, so the caller
 * filters the page.
 */
async function queryTryingPrefix(
  call: Call,
  request: RequestOf<'IndexQuery'>,
  prefix: string,
  options: CallOptions,
): Promise<ReplyOf<'IndexQuery'>> {
  if (prefix === '') return call('IndexQuery', request, options);
  try {
    return await call('IndexQuery', { ...request, prefix }, options);
  } catch (error) {
    if (!lacksField(error, 'prefix')) throw error;
    return call('IndexQuery', request, options);
  }
}
