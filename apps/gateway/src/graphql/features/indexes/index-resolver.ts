/** Resolves `index` and `findOne`. */
import { refuse } from '@kvstore/contract';
import { type IndexPage, unpinIndexCursor } from '@kvstore/features/indexes/api';
import { Args, Context, Info, Query, Resolver } from '@nestjs/graphql';
import type { FieldInfo } from '../../execution/plan.ts';
import type { QueryArgs } from '../../gen/arguments.ts';
import type { GraphqlContext } from '../../graphql-context.ts';
import { type RequestFields, requestOf } from '../../messages.ts';
import { selectedFieldsOf, needsOnlyCount } from '../../resolvers/asked-fields.ts';
import { connectionOf, type ListedEntry } from '../../resolvers/connection.ts';
import {
  pageArguments,
  createPastVersionMarker,
  currentVersionsOfKeys,
} from '../../resolvers/later-pages.ts';

@Resolver()
export class IndexResolver {
  @Query()
  async index(
    @Args() args: QueryArgs['index'],
    @Context() context: GraphqlContext,
    @Info() info: FieldInfo,
  ): Promise<object> {
    // A cursor normally pins the revision of the first page. If the query sets `present: true`,
    // `pageArguments` uses this callback to remove the pin, so that the page shows current data.
    const pageArgs = pageArguments(args, (given) =>
      unpinIndexCursor(requestOf('IndexQuery', given)),
    );
    const { directFields: pageFields, entryFields } = selectedFieldsOf(info);
    // Skip reading the page if only its count is needed. With a cursor (`after`), the page is still
    // read, because it determines the revision at which to count.
    const selectsOnlyCount = pageFields.includes('totalCount') && needsOnlyCount(pageFields);
    if (selectsOnlyCount && !args.after) {
      const { count, revision } = await context.count('IndexQuery', args);
      return { totalCount: count, revision };
    }
    const page = (await context.run('IndexQuery', pageArgs)) as IndexPage;
    // A page read at an earlier revision may hold outdated entries. `markPast` marks them, so that
    // a client's cache does not take them for the current versions.
    const markPast = await createPastVersionMarker(page, args, entryFields, (keys) =>
      currentVersionsOfKeys(keys, args, context),
    );
    const { next_cursor: next, revision } = page;
    const connection = connectionOf(
      {
        entries: () => page.entries.map(markPast),
        nextCursor: next,
        endsAtLastEntry: args.present === true,
      },
      requestOf('IndexQuery', pageArgs),
      (position) => page.cursorAfter(position),
    );
    return {
      ...connection,
      revision,
      // `endCursor` is a function. GraphQL calls it, like `totalCount`, only if the field is
      // selected.
      nextCursor: next && connection.pageInfo.endCursor,
      totalCount: async () => (await context.count('IndexQuery', args, page.readPoint)).count,
    };
  }

  @Query()
  async findOne(
    @Args() args: QueryArgs['findOne'],
    @Context() context: GraphqlContext,
  ): Promise<ListedEntry | null> {
    if (args.eq.length === 0)
      refuse('The list eq is empty, so any key would match: pass the value to find.');
    const query: RequestFields<'IndexQuery'> = { ...args, name: args.index, limit: 1 };
    let page = await context.run('IndexQuery', query);
    // After many deletes, a page may be empty although more follow. The deadline of the GraphQL
    // request bounds this loop.
    while (!page.entries?.length && page.next_cursor) {
      page = await context.run('IndexQuery', { ...query, cursor: page.next_cursor });
    }
    return page.entries?.[0] ?? null;
  }
}
