/**
 * Resolves `traverse`. The node limit is named `first`, as in a listing, so that it counts toward
 * the document's complexity.
 */
import { refuse } from '@kvstore/contract';
import { Args, Context, Query, Resolver } from '@nestjs/graphql';
import { PAGE_SIZE } from '../../execution/document-limits.ts';
import type { QueryArgs } from '../../gen/arguments.ts';
import type { GraphqlContext } from '../../graphql-context.ts';

@Resolver()
export class GraphResolver {
  @Query()
  traverse(
    @Args() args: QueryArgs['traverse'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    const limit = args.first ?? PAGE_SIZE;
    if (limit < 1) refuse('first must be at least 1.', 'first');
    return context.run('Traverse', { ...args, limit });
  }
}
