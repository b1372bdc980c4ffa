/** Resolves the fields of JSON Schemas. */
import { Args, Context, Mutation, Query, Resolver } from '@nestjs/graphql';
import { orNull } from '../../resolvers/or-null.ts';
import type { GraphqlContext } from '../../graphql-context.ts';
import { type ValueInput, withValue } from '../../resolvers/value-input.ts';

type Input = Readonly<Record<string, unknown>>;

@Resolver()
export class SchemaResolver {
  @Query()
  async schema(@Args() args: Input, @Context() context: GraphqlContext): Promise<unknown> {
    return (await context.run('SchemaGet', args)).schema;
  }

  @Query()
  findSchema(@Args() args: Input, @Context() context: GraphqlContext): Promise<unknown> {
    return orNull(this.schema(args, context));
  }

  @Query()
  async schemas(@Args() args: Input, @Context() context: GraphqlContext): Promise<unknown> {
    return (await context.run('SchemaList', args)).schemas;
  }

  @Query()
  schemaCheck(@Args() args: Input, @Context() context: GraphqlContext): Promise<unknown> {
    return context.run('SchemaCheck', args);
  }

  @Query()
  schemaValidate(@Args() args: ValueInput, @Context() context: GraphqlContext): Promise<unknown> {
    return context.run('SchemaValidate', withValue(args));
  }

  @Mutation()
  async schemaSet(
    @Args('input') input: Input,
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return (await context.run('SchemaSet', input)).schema;
  }

  @Mutation()
  schemaDelete(@Args('input') input: Input, @Context() context: GraphqlContext): Promise<unknown> {
    return context.run('SchemaDelete', input);
  }
}
