/**
 * Checks the append of a caller that has only `kvstore:create`, by reading the blocks around its
 * samples. The caller needs no permission to read: it learns which times are taken, but no value.
 *
 * The check and the write are not atomic. So `append.ts` marks all blocks of such a caller as
 * `keep_others`, and a sample that is written in between is kept too.
 */
import { isoTime } from '@kvstore/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { failure, FailureException, orThrow } from '@kvstore/contract';
import { entriesQuery, type OperationContext, Scan } from '@kvstore/service';
import { type Phrase, phrase } from '@kvstore/std';
import { seriesKeyPrefix, spanOf } from './block-key.ts';
import { BlockScan, LINEARIZABLE_FIELDS } from './block-scan.ts';
import type { Sample } from './block.ts';
import { BLOCK_BYTES, HELD_BYTES_MAX, nextSample } from './merge.ts';

/**
 * Bounds the work of a check, and keeps the series readable: a read holds the blocks of one hour,
 * one minute and one second together, and creators can fill each of them up to this size.
 */
const VISITED_BYTES_MAX = HELD_BYTES_MAX / 8;

interface CreatorAppend {
  readonly namespace: string;
  readonly name: string;
  /** All samples by hour, in ascending order of time. */
  readonly hours: readonly (readonly Sample[])[];
  /** The samples without `keep_others`. */
  readonly replacing: readonly Sample[];
  /** The keys of the new blocks. */
  readonly keys: readonly Uint8Array[];
}

/** Throws `FailureException`. */
export async function checkCreatorAppend(
  append: CreatorAppend,
  context: OperationContext,
): Promise<void> {
  const obstacle = await findObstacle(append, context);
  if (obstacle === undefined || (await isRepeated(append, context))) return;
  const detail = phrase`Nothing was changed: ${context.principal} has only kvstore:create for the series ${JSON.stringify(append.name)}, which ${obstacle}.`;
  throw new FailureException(failure('PERMISSION_DENIED', detail));
}

/** Returns the cause and the remedy of a refusal, or undefined if the append may proceed. */
async function findObstacle(
  { namespace, name, hours, replacing }: CreatorAppend,
  context: OperationContext,
): Promise<Phrase | undefined> {
  const prefix = seriesKeyPrefix(name);
  const unguarded = { ...context, client: context.gateway.client };
  const scan = new BlockScan(
    new Scan(LINEARIZABLE_FIELDS, unguarded, 'raise it, or append fewer hours at once'),
    prefix,
    entriesQuery({ namespace, prefix, revision: 0 }),
  );
  const replacingTimes = new Set(replacing.map(({ time_ms: time }) => time));
  let visitedBytes = 0;
  for (const { first, last } of hours.map(spanOf)) {
    for await (const { blocks } of scan.slices({ from: first, to: last + 1 })) {
      for (const block of blocks) {
        visitedBytes += block.bytes + BLOCK_BYTES;
        if (visitedBytes > VISITED_BYTES_MAX)
          return `has more than ${VISITED_BYTES_MAX} bytes of appends around these times. Append a shorter range, or to another series`;
        while (replacingTimes.size > 0 && nextSample(block)) {
          const { time } = block.samples;
          if (replacingTimes.has(time))
            return phrase`has a sample at ${isoTime(time)}. Use another time, or set {keep_others}`;
        }
      }
      scan.reportHeldBytes(0);
    }
  }
  return undefined;
}

/**
 * Whether the append has been applied before, and so may be its own obstacle. Sending it again
 * writes nothing: the store answers by the idempotency key, or refuses the existing key.
 */
async function isRepeated(
  { namespace, keys: [key] }: CreatorAppend,
  { gateway, timeoutMs }: OperationContext,
): Promise<boolean> {
  if (key === undefined) return false;
  const request = { namespace, key, ...LINEARIZABLE, atRevision: undefined };
  return orThrow(await gateway.client.get(request, timeoutMs)).kind === 'found';
}
