/**
 * Resolves the fields of leases and locks. The `find…` queries return null where the plain ones
 * fail because nothing is found. For a lock that failure is KEY_NOT_FOUND, the default of `orNull`.
 */
import type { ReplyOf } from '@kvstore/api';
import { Args, Context, Mutation, Query, Resolver } from '@nestjs/graphql';
import { orNull } from './or-null.ts';
import type { MutationArgs, QueryArgs } from '../gen/arguments.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { valueOf } from './value-input.ts';

@Resolver()
export class LeaseResolver {
  @Query()
  lease(
    @Args() args: QueryArgs['lease'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LeaseGet'>> {
    return context.run('LeaseGet', args);
  }

  @Query()
  lock(
    @Args() args: QueryArgs['lock'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LockGet'>> {
    return context.run('LockGet', args);
  }

  @Query()
  findLease(
    @Args() args: QueryArgs['findLease'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return orNull(this.lease(args, context), 'LEASE_NOT_FOUND');
  }

  @Query()
  findLock(
    @Args() args: QueryArgs['findLock'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    return orNull(this.lock(args, context));
  }

  @Mutation()
  leaseGrant(
    @Args() { input }: MutationArgs['leaseGrant'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LeaseGrant'>> {
    return context.run('LeaseGrant', input);
  }

  @Mutation()
  leaseKeepAlive(
    @Args() { input }: MutationArgs['leaseKeepAlive'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LeaseKeepAlive'>> {
    return context.run('LeaseKeepAlive', input);
  }

  @Mutation()
  leaseRevoke(
    @Args() { input }: MutationArgs['leaseRevoke'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LeaseRevoke'>> {
    return context.run('LeaseRevoke', input);
  }

  @Mutation()
  lockAcquire(
    @Args() { input }: MutationArgs['lockAcquire'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LockAcquire'>> {
    return context.run('LockAcquire', { ...input, value: valueOf(input) });
  }

  @Mutation()
  lockRelease(
    @Args() { input }: MutationArgs['lockRelease'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'LockRelease'>> {
    return context.run('LockRelease', input);
  }
}
