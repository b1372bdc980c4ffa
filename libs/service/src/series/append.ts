/**
 * `SeriesAppend`: one transaction with a block for each hour. The blocks are ordinary keys, so roles,
 * quotas, idempotency keys and expiry apply as to any write. Their stamps say which append was later.
 */
import { Limits, refuse } from '@kvstore/contract';
import type { Operation } from '@kvstore/state-machine';
import { bytesOf, namespaceOf, refuseField } from '../operations/fields.ts';
import type { Handler } from '../operations/operation.ts';
import { blockKey, HOUR_MS, prefixOf, TIME_END_MS } from './block-key.ts';
import { encodeBlock, type Sample } from './block.ts';
import { appendRefusal } from './refusal.ts';

const CONTENT_TYPE = 'application/vnd.kvstore.samples';

export const append: Handler<'SeriesAppend'> = async (request, { kv, principal, timeoutMs }) => {
  const { samples, retention_seconds: retention } = request;
  const prefix = prefixOf(request.name);
  checkSamples(samples);
  if (retention < 0 || retention * 1_000 > Limits.ttlMsMax) {
    refuseField(`retention_seconds is ${retention}: it is at most 100 years, or 0 for no limit`);
  }
  const hours = byHour(samples);
  if (hours.length > Limits.seriesHoursMax) {
    const limit = `the limit is ${Limits.seriesHoursMax}: send them in several appends`;
    refuse(`The samples are of ${hours.length} different hours, ${limit}.`);
  }
  const outcome = await kv.write(
    {
      kind: 'transaction',
      namespace: namespaceOf(request),
      principal,
      idempotencyKey: request.idempotency_key || undefined,
      compares: [],
      success: hours.map((hour) => putOf(prefix, hour, retention)),
      failure: [],
    },
    timeoutMs,
  );
  return outcome.kind === 'failure'
    ? appendRefusal(request.name, outcome)
    : { revision: outcome.revision };
};

function checkSamples(samples: readonly Sample[]): void {
  const { seriesSamplesMax: max } = Limits;
  if (samples.length === 0 || samples.length > max) {
    refuseField(`samples has ${samples.length} items: an append has 1 to ${max}`);
  }
  const at = samples.findIndex(({ time_ms: time }) => time === 0 || time >= TIME_END_MS);
  if (at < 0) return;
  const form = 'milliseconds since 1970, above 0 and before the year 10000';
  refuseField(`samples[${at}].time_ms is ${samples[at]?.time_ms}: write ${form}`);
}

/** In ascending order. Of samples with the same time, the last one stays. */
function byHour(samples: readonly Sample[]): readonly (readonly Sample[])[] {
  const sorted = samples.toSorted((a, b) => a.time_ms - b.time_ms);
  const hours: Sample[][] = [];
  let hourEnd = 0;
  for (const [i, sample] of sorted.entries()) {
    const { time_ms: time } = sample;
    if (sorted[i + 1]?.time_ms === time) continue;
    if (time >= hourEnd) hours.push([]);
    hourEnd = time - (time % HOUR_MS) + HOUR_MS;
    hours.at(-1)?.push(sample);
  }
  return hours;
}

function putOf(prefix: string, samples: readonly Sample[], retentionSeconds: number): Operation {
  const value = encodeBlock(samples, retentionSeconds);
  const span = { first: samples[0]?.time_ms ?? 0, last: samples.at(-1)?.time_ms ?? 0 };
  const ttlMs = retentionSeconds === 0 ? undefined : retentionSeconds * 1_000;
  const content = { value, contentType: CONTENT_TYPE, tags: [], ttlMs };
  return { kind: 'put', key: bytesOf(blockKey(prefix, span, value)), ...content, isStamped: true };
}
