/**
 * Resolves the fields of leases and locks. The `find…` queries return null where the plain ones
 * fail because nothing is found. For a lock that failure is KEY_NOT_FOUND, the default of `orNull`.
 */
import type { ReplyOf } from '@kvstore/api';
import { Args, Context, Mutation, Query, Resolver } from '@nestjs/graphql';
import { orNull } from './or-null.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { type ValueInput, valueOf } from './value-input.ts';

type Input = Readonly<Record<string, unknown>>;

@Resolver()
export class LeaseResolver {
  @Query()
  lease(@Args() args: Input, @Context() context: GraphqlContext): Promise<ReplyOf<'LeaseGet'>> {
    return context.run('LeaseGet', args);
  }

  @Query()
  lock(@Args() args: Input, @Context() context: GraphqlContext): Promise<ReplyOf<'LockGet'>> {
    return context.run('LockGet', args);
  }

  @Query()
  findLease(@Args() args: Input, @Context() context: GraphqlContext): Promise<unknown> {
    return orNull(this.lease(args, context), 'LEASE_NOT_FOUND');
  }

  @Query()
  findLock(@Args() args: Input, @Context() context: GraphqlContext): Promise<unknown> {
    return orNull(this.lock(args, context));
  }

  @Mutation()
  leaseGrant(
    @Args('input') input: Input,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LeaseGrant'>> {
    return context.run('LeaseGrant', input);
  }

  @Mutation()
  leaseKeepAlive(
    @Args('input') input: Input,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LeaseKeepAlive'>> {
    return context.run('LeaseKeepAlive', input);
  }

  @Mutation()
  leaseRevoke(
    @Args('input') input: Input,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LeaseRevoke'>> {
    return context.run('LeaseRevoke', input);
  }

  @Mutation()
  lockAcquire(
    @Args('input') input: ValueInput,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LockAcquire'>> {
    return context.run('LockAcquire', { ...input, value: valueOf(input) });
  }

  @Mutation()
  lockRelease(
    @Args('input') input: Input,
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LockRelease'>> {
    return context.run('LockRelease', input);
  }
}
