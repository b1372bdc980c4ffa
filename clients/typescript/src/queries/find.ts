/** Index queries, and paging through their results. All pages read the same revision. */
import type { Call, ReplyOf } from '../http/operation-call.ts';
import { checkName, checkOptions, checkText } from '../model/checks.ts';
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
    const request = { ...fields, prefix, limit: Math.min(limit, PAGE_MAX), cursor };
    const page: ReplyOf<'IndexQuery'> = await call('IndexQuery', request, callOptionsOf(options));
    const wanted = ((page.entries ?? []) as readonly JsonEntry[]).slice(0, remaining);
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
