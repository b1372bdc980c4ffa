/**
 * `SeriesAppend`: writes samples in one transaction, with one block (an encoded batch of samples)
 * per hour for each of the two kinds of samples below. Blocks are ordinary keys, so roles, quotas,
 * idempotency keys and expiry apply as for any write. Each block is stamped, so that reads can tell
 * which append came later.
 *
 * A block's key contains a hash of its samples and of a number, the salt. So the salt decides what
 * happens when the same samples are appended twice:
 *   - Ordinary samples replace stored ones of the same time. Their salt is the retention, so an
 *     identical append has the same keys, and overwrites the earlier blocks.
 *   - Samples with `keep_others` are stored in addition. Their salt is unique to the append, so
 *     that nothing is overwritten. The salt comes from a range of numbers that marks the block as
 *     `keep_others`.
 *
 * A caller with only `kvstore:create` replaces no sample: see `creator-check.ts`.
 */
import { randomUUID } from 'node:crypto';
import { isFailure, Limits, refuse } from '@kvstore/contract';
import {
  bytesOf,
  type Handler,
  keysWithPrefix,
  namespaceOf,
  refuseField,
  TimeLeft,
} from '@kvstore/service';
import type { Operation } from '@kvstore/state-machine';
import { phrase } from '@kvstore/std';
import { blockKey, HOUR_MS, seriesKeyPrefix, spanOf, TIME_END_MS } from './block-key.ts';
import { BLOCK_CONTENT_TYPE, encodeBlock, type Sample, uniqueSalt } from './block.ts';
import { checkCreatorAppend } from './creator-check.ts';
import { appendRefusal } from './refusal.ts';
import { checkForSeconds } from './seconds.ts';

/** Marks a block as `keep_others`, and still gives an identical append the same keys. */
const CREATOR_SALT = uniqueSalt('kvstore:create', /* keepsOthers */ true);

export const append: Handler<'SeriesAppend'> = async (request, context) => {
  const { client, kv, principal } = context;
  const { name, samples, retention_seconds: retention } = request;
  const namespace = namespaceOf(request);
  const timeLeft = new TimeLeft(context.timeoutMs);
  const prefix = seriesKeyPrefix(name);
  checkSamples(samples);
  const warning = checkForSeconds(samples.map((sample) => sample.time_ms));
  if (retention < 0 || retention * 1_000 > Limits.ttlMsMax) {
    refuseField(
      'retention_seconds',
      `is ${retention}: it must be at most 100 years, or 0 for no limit`,
    );
  }
  const hours = new Set(samples.map(({ time_ms: time }) => Math.floor(time / HOUR_MS)));
  if (hours.size > Limits.seriesHoursMax) {
    const limit = `the limit is ${Limits.seriesHoursMax}: send them in several appends`;
    refuse(`The samples span ${hours.size} different hours, ${limit}.`);
  }
  const replacing = samples.filter((sample) => !sample.keep_others);
  const keeping = samples.filter((sample) => sample.keep_others);
  const isCreator = await client.mayOnlyCreate(namespace, keysWithPrefix(bytesOf(prefix)));
  const repeatableSalt = isCreator ? CREATOR_SALT : retention;
  const puts = groupByHour(replacing).map((hour) => putOf(prefix, hour, retention, repeatableSalt));
  if (keeping.length > 0) {
    // A block holds one sample per time. `groupByHour` would drop the others, which is right only
    // for replacing samples.
    checkDistinct(keeping);
    // Deriving the salt from the idempotency key makes a retry produce the same command.
    const seed = `${principal} ${request.idempotency_key || randomUUID()}`;
    const salt = uniqueSalt(seed, /* keepsOthers */ true);
    puts.push(...groupByHour(keeping).map((hour) => putOf(prefix, hour, retention, salt)));
  }
  if (isCreator) {
    const keys = puts.map(({ key }) => key);
    await checkCreatorAppend(
      { namespace, name, hours: groupByHour(samples), replacing, keys },
      context,
    );
  }
  const outcome = await kv.write(
    {
      kind: 'transaction',
      namespace,
      principal,
      idempotencyKey: request.idempotency_key || undefined,
      compares: [],
      success: puts,
      failure: [],
      onlyAddsSamples: isCreator,
    },
    Math.max(timeLeft.ms, 1),
  );
  return isFailure(outcome)
    ? appendRefusal(name, outcome)
    : {
        revision: outcome.revision,
        kept_others: keeping.length > 0 || undefined,
        warning,
      };
};

function checkSamples(samples: readonly Sample[]): void {
  const { seriesSamplesMax: max } = Limits;
  if (samples.length === 0 || samples.length > max) {
    refuseField('samples', `has ${samples.length} items: an append must have 1 to ${max}`);
  }
  const at = samples.findIndex(({ time_ms: time }) => time === 0 || time >= TIME_END_MS);
  if (at < 0) return;
  const form = 'milliseconds since 1970, above 0 and before the year 10000';
  refuseField(`samples[${at}].time_ms`, `is ${samples[at]?.time_ms}: expected ${form}`);
}

function checkDistinct(samples: readonly Sample[]): void {
  if (new Set(samples.map(({ time_ms: time }) => time)).size === samples.length) return;
  refuse(phrase`Two samples with {keep_others} have the same time: send them in separate appends.`);
}

/** Groups samples by hour, in ascending order. Among samples with the same time, the last one wins. */
function groupByHour(samples: readonly Sample[]): readonly (readonly Sample[])[] {
  const sorted = samples.toSorted((a, b) => a.time_ms - b.time_ms);
  const hours: Sample[][] = [];
  let hourEnd = 0;
  for (const [i, sample] of sorted.entries()) {
    const { time_ms: time } = sample;
    const isReplacedByNext = sorted[i + 1]?.time_ms === time;
    if (isReplacedByNext) continue;
    if (time >= hourEnd) hours.push([]);
    hourEnd = time - (time % HOUR_MS) + HOUR_MS;
    hours.at(-1)?.push(sample);
  }
  return hours;
}

function putOf(
  prefix: string,
  samples: readonly Sample[],
  retentionSeconds: number,
  salt: number,
): Operation {
  const value = encodeBlock(samples, salt);
  const span = spanOf(samples);
  const ttlMs = retentionSeconds === 0 ? undefined : retentionSeconds * 1_000;
  const content = { value, contentType: BLOCK_CONTENT_TYPE, tags: [], ttlMs };
  return { kind: 'put', key: bytesOf(blockKey(prefix, span, value)), ...content, isStamped: true };
}
