/**
 * Resolves the fields of `Mutation`: converts the input to the request of an operation, and returns
 * its reply.
 */
import type { ReplyOf, TransactionOperation } from '@kvstore/api';
import { FailureException, refuse } from '@kvstore/contract';
import { Args, Context, Mutation, Resolver } from '@nestjs/graphql';
import type {
  MutationArgs,
  OperationInput,
  SetTtlInput,
  TransactionInput,
} from '../gen/arguments.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { type GraphqlForm, located, type RequestFields } from '../messages.ts';
import type { KeyLocation } from './entry-identity.ts';
import { valueOf, withOperand, withValue } from './value-input.ts';

interface FailedCondition {
  readonly operation: number;
  readonly condition: string;
}

/** Converts an item of each list in an input. */
const converters = {
  entries: itemConverter(
    'entries',
    withValue<MutationArgs['batchPut']['input']['entries'][number]>,
  ),
  operations: itemConverter('operations', operationOf),
  compare: itemConverter('compare', withOperand),
  success: itemConverter('success', operationOf),
  failure: itemConverter('failure', operationOf),
};

@Resolver('Mutation')
export class MutationResolver {
  @Mutation()
  put(
    @Args() { input }: MutationArgs['put'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Put'>> {
    return context.run('Put', withValue(input));
  }

  @Mutation()
  patch(
    @Args() { input }: MutationArgs['patch'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Patch'>> {
    return context.run('Patch', {
      ...input,
      patch: input.patch.jsonText,
      ttlSeconds: ttlOf(input),
    });
  }

  @Mutation()
  async delete(
    @Args() { input }: MutationArgs['delete'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Delete'> & KeyLocation> {
    const reply = await context.run('Delete', input);
    return { ...reply, namespace: input.namespace, key: input.key };
  }

  @Mutation()
  async batchPut(
    @Args() { input }: MutationArgs['batchPut'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'BatchPut'>> {
    const entries = input.entries.map(converters.entries);
    return withEntryLocations(await context.run('BatchPut', { ...input, entries }), input);
  }

  @Mutation()
  async batchDelete(
    @Args() { input }: MutationArgs['batchDelete'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'BatchDelete'>> {
    return withEntryLocations(await context.run('BatchDelete', input), input);
  }

  @Mutation()
  deleteRange(
    @Args() { input }: MutationArgs['deleteRange'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'DeleteRange'>> {
    return context.run('DeleteRange', input);
  }

  @Mutation()
  setTtl(
    @Args() { input }: MutationArgs['setTtl'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'SetTtl'>> {
    const ttlSeconds = ttlOf(input) ?? refuse('Give ttlSeconds, or removeTtl: true.');
    return context.run('SetTtl', { ...input, ttlSeconds });
  }

  @Mutation()
  setRetention(
    @Args() { input }: MutationArgs['setRetention'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'SetRetention'>> {
    const clear = [
      ...(input.ageSeconds === 0 ? ['age_seconds'] : []),
      ...(input.revisions === 0 ? ['revisions'] : []),
    ];
    return context.run('SetRetention', { ...input, clear });
  }

  @Mutation()
  compact(
    @Args() { input }: MutationArgs['compact'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Compact'>> {
    return context.run('Compact', input);
  }

  @Mutation()
  async transaction(
    @Args() { input }: MutationArgs['transaction'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Transaction'>> {
    const request: RequestFields<'Transaction'> = {
      ...input,
      operations: input.operations?.map(converters.operations),
      compare: input.compare?.map(converters.compare),
      success: input.success?.map(converters.success),
      failure: input.failure?.map(converters.failure),
    };
    try {
      return withEntryLocations(await context.run('Transaction', request), input);
    } catch (error) {
      throw error instanceof FailureException ? withGraphqlConditionNames(error, input) : error;
    }
  }
}

/** Wraps `convert` so that a refusal names the item of the list. */
function itemConverter<Item, Result>(
  list: string,
  convert: (item: Item, index: number) => Result,
): (item: Item, index: number) => Result {
  return (item, index) => {
    try {
      return convert(item, index);
    } catch (error) {
      throw located(error, list, index);
    }
  };
}

/**
 * Copies the request's namespace and the reply's revision into each result. Field resolvers need
 * both to read back the written entry.
 */
function withEntryLocations<Reply extends ReplyOf<'BatchPut' | 'BatchDelete' | 'Transaction'>>(
  reply: Reply,
  { namespace }: Pick<KeyLocation, 'namespace'>,
): Reply {
  const { results, revision } = reply;
  return { ...reply, results: results?.map((result) => ({ ...result, namespace, revision })) };
}

/**
 * Converts a transaction's operation from its GraphQL input to the API's form, in which the
 * conditions are a list and have other names.
 */
function operationOf({
  conditions,
  ...operation
}: OperationInput): GraphqlForm<TransactionOperation> {
  const isPut = operation.type === 'PUT';
  if (!isPut && valueOf(operation) !== undefined) refuse('Only a PUT accepts text, json or value.');
  return {
    ...(isPut ? withValue(operation) : operation),
    conditions: conditions && [
      {
        ifExists: conditions.exists,
        ifVersionMatch: conditions.version,
        ifRevisionMatch: conditions.modRevision,
        ifValueMatch: valueOf(conditions, 'conditions.'),
      },
    ],
  };
}

/** Maps the name of a condition in the API's errors to its GraphQL input field. */
const CONDITION_NAMES: Readonly<Record<string, string>> = {
  if_exists: 'exists',
  if_version_match: 'version',
  if_revision_match: 'modRevision',
};

/**
 * Renames the failed conditions in a transaction's error to the GraphQL input fields that the
 * client used. A condition that is not in `CONDITION_NAMES` compares the value, and was given as
 * `json`, `value` or `text`.
 */
function withGraphqlConditionNames(
  exception: FailureException,
  { operations }: TransactionInput,
): FailureException {
  const { failure: conflict } = exception;
  const failed = conflict.extra?.['failed'];
  if (!Array.isArray(failed)) return exception;
  const named = (failed as readonly FailedCondition[]).map(({ condition, ...rest }) => {
    const given = operations?.[rest.operation]?.conditions;
    const valueName = (['json', 'value'] as const).find((name) => given?.[name]) ?? 'text';
    return { ...rest, condition: CONDITION_NAMES[condition] ?? valueName };
  });
  return new FailureException({ ...conflict, extra: { ...conflict.extra, failed: named } });
}

/** The API removes an expiry with 0, which GraphQL refuses as a likely slip. */
function ttlOf({
  ttlSeconds,
  removeTtl,
}: Pick<SetTtlInput, 'ttlSeconds' | 'removeTtl'>): number | undefined {
  if (removeTtl !== true) return ttlSeconds ?? undefined;
  return ttlSeconds ? refuse('Give either ttlSeconds or removeTtl, not both.') : 0;
}
