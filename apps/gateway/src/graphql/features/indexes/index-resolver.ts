/** Resolves `index` and `findOne`. */
import { refuse } from '@kvstore/contract';
import { Args, Context, Info, Query, Resolver } from '@nestjs/graphql';
import type { FieldInfo } from '../../execution/plan.ts';
import type { GraphqlContext } from '../../graphql-context.ts';
import { askedFields, needsOnlyCount } from '../../resolvers/asked-fields.ts';
import { limitOf, type ListedEntry } from '../../resolvers/connection.ts';
import { pastMarker, presentOfKeys } from '../../resolvers/later-pages.ts';

type Arguments = Readonly<Record<string, unknown>>;

@Resolver()
export class IndexResolver {
  @Query()
  async index(
    @Args() args: Arguments,
    @Context() context: GraphqlContext,
    @Info() info: FieldInfo,
  ): Promise<object> {
    const asked = { ...args, limit: limitOf(args), cursor: args['after'] };
    const { own: ofPage, ofEntries } = askedFields(info);
    const countAt = (revision: unknown) =>
      context.run('IndexQuery', { ...args, revision, countOnly: true });
    if (ofPage.includes('totalCount') && needsOnlyCount(ofPage) && !args['after']) {
      const { count, revision } = await countAt(args['revision']);
      return { totalCount: count, revision };
    }
    const page = await context.run('IndexQuery', asked);
    const markPast = await pastMarker(page, args, ofEntries, (keys) =>
      presentOfKeys(keys, args, context),
    );
    return {
      ...page,
      nodes: page.entries?.map(markPast) ?? [],
      totalCount: async () => (await countAt(page.revision)).count,
    };
  }

  @Query()
  async findOne(
    @Args() args: Arguments & { readonly eq: readonly string[] },
    @Context() context: GraphqlContext,
  ): Promise<ListedEntry | null> {
    if (args.eq.length === 0)
      refuse('The list eq is empty, so any key would match: give the value to find.');
    const query = { ...args, name: args['index'], limit: 1 };
    let page = await context.run('IndexQuery', query);
    // After many deletes a page may end before its first entry. The document's deadline bounds this.
    while (!page.entries?.length && page.next_cursor) {
      page = await context.run('IndexQuery', { ...query, cursor: page.next_cursor });
    }
    return page.entries?.[0] ?? null;
  }
}
