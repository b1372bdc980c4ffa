/** Resolves the fields of analytics. */
import type { ReplyOf } from '@kvstore/api';
import { Args, Context, Query, Resolver } from '@nestjs/graphql';
import type { QueryArgs } from '../../gen/arguments.ts';
import type { GraphqlContext } from '../../graphql-context.ts';

@Resolver()
export class AnalyticsResolver {
  @Query()
  usage(
    @Args() args: QueryArgs['usage'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Usage'>> {
    return context.run('Usage', args);
  }

  @Query()
  aggregate(
    @Args() args: QueryArgs['aggregate'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Aggregate'>> {
    return context.run('Aggregate', args);
  }

  @Query()
  hotKeys(
    @Args() args: QueryArgs['hotKeys'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'HotKeys'>> {
    return context.run('HotKeys', args);
  }
}
