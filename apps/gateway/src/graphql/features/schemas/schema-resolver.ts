/** Resolves the fields of JSON Schemas. */
import { Args, Context, Mutation, Query, Resolver } from '@nestjs/graphql';
import { orNull } from '../../resolvers/or-null.ts';
import type { MutationArgs, QueryArgs } from '../../gen/arguments.ts';
import type { GraphqlContext } from '../../graphql-context.ts';
import { withValue } from '../../resolvers/value-input.ts';

@Resolver()
export class SchemaResolver {
  @Query()
  async schema(
    @Args() args: QueryArgs['schema'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return (await context.run('SchemaGet', args)).schema;
  }

  @Query()
  findSchema(
    @Args() args: QueryArgs['findSchema'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return orNull(this.schema(args, context));
  }

  @Query()
  async schemas(
    @Args() args: QueryArgs['schemas'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return (await context.run('SchemaList', args)).schemas;
  }

  @Query()
  schemaCheck(
    @Args() args: QueryArgs['schemaCheck'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return context.run('SchemaCheck', args);
  }

  @Query()
  schemaValidate(
    @Args() args: QueryArgs['schemaValidate'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return context.run('SchemaValidate', withValue(args));
  }

  @Mutation()
  async schemaSet(
    @Args() { input }: MutationArgs['schemaSet'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return (await context.run('SchemaSet', input)).schema;
  }

  @Mutation()
  schemaDelete(
    @Args() { input }: MutationArgs['schemaDelete'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return context.run('SchemaDelete', input);
  }
}
