/** Resolves the fields of time series. */
import type { ReplyOf } from '@kvstore/api';
import { Args, Context, Mutation, Query, Resolver } from '@nestjs/graphql';
import type { MutationArgs, QueryArgs } from '../../gen/arguments.ts';
import type { GraphqlContext } from '../../graphql-context.ts';

@Resolver()
export class SeriesResolver {
  @Query()
  series(
    @Args() args: QueryArgs['series'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'SeriesGet'>> {
    return context.run('SeriesGet', args);
  }

  @Mutation()
  seriesAppend(
    @Args() { input }: MutationArgs['seriesAppend'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'SeriesAppend'>> {
    return context.run('SeriesAppend', input);
  }

  @Mutation()
  seriesDelete(
    @Args() { input }: MutationArgs['seriesDelete'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'SeriesDelete'>> {
    return context.run('SeriesDelete', input);
  }
}
