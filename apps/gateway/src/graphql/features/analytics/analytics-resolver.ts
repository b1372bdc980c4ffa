/** Resolves the fields of analytics. */
import type { ReplyOf } from '@kvstore/api';
import { Args, Context, Query, Resolver } from '@nestjs/graphql';
import type { GraphqlContext } from '../../graphql-context.ts';

type Input = Readonly<Record<string, unknown>>;

@Resolver()
export class AnalyticsResolver {
  @Query()
  usage(@Args() args: Input, @Context() context: GraphqlContext): Promise<ReplyOf<'Usage'>> {
    return context.run('Usage', args);
  }

  @Query()
  aggregate(
    @Args() args: Input,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Aggregate'>> {
    return context.run('Aggregate', args);
  }

  @Query()
  hotKeys(@Args() args: Input, @Context() context: GraphqlContext): Promise<ReplyOf<'HotKeys'>> {
    return context.run('HotKeys', args);
  }
}
