/** Resolves the fields of time series. */
import type { ReplyOf } from '@kvstore/api';
import { Args, Context, Mutation, Query, Resolver } from '@nestjs/graphql';
import type { GraphqlContext } from '../../graphql-context.ts';

type Input = Readonly<Record<string, unknown>>;

@Resolver()
export class SeriesResolver {
  @Query()
  series(@Args() args: Input, @Context() context: GraphqlContext): Promise<ReplyOf<'SeriesGet'>> {
    return context.run('SeriesGet', args);
  }

  @Mutation()
  seriesAppend(
    @Args('input') input: Input,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'SeriesAppend'>> {
    return context.run('SeriesAppend', input);
  }

  @Mutation()
  seriesDelete(
    @Args('input') input: Input,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'SeriesDelete'>> {
    return context.run('SeriesDelete', input);
  }
}
