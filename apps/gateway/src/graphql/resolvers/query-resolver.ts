/**
 * Resolves the fields of `Query`: converts the arguments to the request of an operation, and
 * returns its reply.
 *
 * GraphQL clients cache entries by `id`. An entry that was read at an earlier revision must not
 * replace the current one there. So it is marked as a past version, whose `id` has its revision.
 */
import type { ReplyOf } from '@kvstore/api';
import { type ErrorCode, FailureException } from '@kvstore/contract';
import { entryCursors, historyCursor, type ListMessage, unpinListCursor } from '@kvstore/service';
import { Args, Context, Info, Query, Resolver } from '@nestjs/graphql';
import type { FieldInfo } from '../execution/plan.ts';
import type { QueryArgs } from '../gen/arguments.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { type RequestFields, requestOf } from '../messages.ts';
import { selectedFieldsOf, needsOnlyCount } from './asked-fields.ts';
import { connectionOf, limitOf } from './connection.ts';
import { asPastVersion, parseEntryId, readsPast } from './entry-identity.ts';
import { pageArguments, createPastVersionMarker, currentVersionsInRange } from './later-pages.ts';
import { readEntry, readVersion } from './read-entry.ts';
import { StoredNodes } from './stored-nodes.ts';

/** Fields of an entry that can be answered without reading its value. */
const WITHOUT_VALUE = new Set(['id', 'namespace', 'key', 'version', 'modRevision', '__typename']);

@Resolver('Query')
export class QueryResolver {
  @Query()
  key(
    @Args() args: QueryArgs['key'],
    @Context() context: GraphqlContext,
    @Info() info: FieldInfo,
  ): Promise<ReplyOf<'Get'> | null> {
    const reading = readEntry(args, context, info);
    return readsPast(args) ? reading.then((entry) => entry && asPastVersion(entry)) : reading;
  }

  @Query()
  node(
    @Args() { id }: QueryArgs['node'],
    @Context() context: GraphqlContext,
    @Info() info: FieldInfo,
  ): Promise<ReplyOf<'Get'> | null> {
    const args = parseEntryId(id);
    if (args.revision === 0) return readEntry(args, context, info);
    return readVersion(args, context, info).then((entry) => entry && asPastVersion(entry));
  }

  @Query()
  async keys(
    @Args() args: QueryArgs['keys'],
    @Context() context: GraphqlContext,
    @Info() info: FieldInfo,
  ): Promise<object> {
    const { directFields: pageFields, entryFields } = selectedFieldsOf(info);
    // Later pages normally read at the revision of the first page, which the cursor pins. The
    // argument `present: true` unpins the cursor, so that each page reads the latest revision.
    const pageArgs = pageArguments(args, (given) => unpinListCursor(requestOf('List', given)));
    if (needsOnlyCount(pageFields)) {
      const { count, revision } = await countListing(args, context);
      return { totalCount: count, revision };
    }
    const keysOnly = entryFields.every((name) => WITHOUT_VALUE.has(name));
    const page: ListMessage = await context.run('List', { ...pageArgs, keysOnly });
    if (page.stored !== undefined) context.holdPage(page.stored);
    const markPast = await createPastVersionMarker(page, args, entryFields, (keys) =>
      currentVersionsInRange(keys, args, context),
    );
    const entries = () => page.entries?.map(markPast) ?? [];
    // A cursor names the revision of a listing at a time.
    const request = requestOf(
      'List',
      args.time ? { ...pageArgs, revision: page.revision } : pageArgs,
    );
    // With `present: true`, keys may appear between two pages. The store's `next_cursor` may point
    // further ahead than the last entry, and would skip keys created in that gap. So the next page
    // must start right after the last entry.
    const endsAtLastEntry = args.present === true && !page.prefixes?.length;
    const connection = connectionOf(
      { entries, nextCursor: page.next_cursor, endsAtLastEntry },
      request,
      entryCursors(request, page),
    );
    // `StoredNodes` is a fast path that encodes the stored records directly. It always writes the
    // id of a key's current version, which is wrong for a past version. A page may contain past
    // versions if it is read at a given revision, or after a cursor.
    const mayHavePastIds = entryFields.includes('id') && (readsPast(args) || Boolean(args.after));
    const stored = mayHavePastIds ? undefined : page.stored;
    return {
      ...connection,
      nodes: stored ? new StoredNodes(stored, connection.nodes, context) : connection.nodes,
      revision: page.revision,
      prefixes: page.prefixes ?? [],
      // A function, so that the keys are counted only if the query selects this field.
      totalCount: async () => (await countListing(args, context, page.readPoint)).count,
    };
  }

  @Query()
  async batchGet(
    @Args() args: QueryArgs['batchGet'],
    @Context() context: GraphqlContext,
  ): Promise<unknown> {
    const { results } = await context.run('BatchGet', args);
    return results?.map(({ status, code, detail, ...entry }) => {
      if (status !== 'error') return entry;
      if (code === 'KEY_NOT_FOUND') return null;
      // Return the error instead of throwing it, so that only this list item fails.
      return new FailureException({
        kind: 'failure',
        code: code as ErrorCode,
        detail: detail ?? '',
      });
    });
  }

  @Query()
  async history(
    @Args() args: QueryArgs['history'],
    @Context() context: GraphqlContext,
  ): Promise<object> {
    const pageArgs: RequestFields<'History'> = {
      ...args,
      limit: limitOf(args),
      cursor: args.after,
    };
    const request = requestOf('History', pageArgs);
    const page = await context.run('History', pageArgs);
    const cursorOf = (position: number): string =>
      historyCursor(request, page.entries?.[position]?.mod_revision ?? 0);
    const { revision, oldest } = page;
    const versions = {
      entries: () => page.entries?.map(asPastVersion) ?? [],
      nextCursor: page.next_cursor,
    };
    return { ...connectionOf(versions, request, cursorOf), revision, oldest, prefixes: [] };
  }

  @Query()
  revisions(
    @Args() args: QueryArgs['revisions'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Revisions'>> {
    return context.run('Revisions', args);
  }

  @Query()
  async namespaces(
    @Args() args: QueryArgs['namespaces'],
    @Context() context: GraphqlContext,
  ): Promise<ReplyOf<'Namespaces'>['namespaces']> {
    return (await context.run('Namespaces', args)).namespaces ?? [];
  }

  @Query()
  retention(@Context() context: GraphqlContext): Promise<ReplyOf<'Retention'>> {
    return context.run('Retention', {});
  }

  @Query()
  whoami(@Context() context: GraphqlContext): Promise<ReplyOf<'WhoAmI'>> {
    return context.run('WhoAmI', {});
  }

  @Query()
  status(@Context() context: GraphqlContext): Promise<ReplyOf<'Status'>> {
    return context.run('Status', {});
  }
}

/** Counts the entries of all pages of a listing. */
async function countListing(
  args: QueryArgs['keys'],
  context: GraphqlContext,
  pagePoint?: ListMessage['readPoint'],
): Promise<ReplyOf<'List'>> {
  // With `every: N`, the listing has only every Nth key. So count all keys, and divide by N.
  const { every } = requestOf('List', args);
  const all = await context.count('List', { ...args, every: 0 }, pagePoint);
  return { ...all, count: Math.ceil((all.count ?? 0) / (every || 1)) };
}
