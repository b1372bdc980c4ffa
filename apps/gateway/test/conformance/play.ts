/** Plays a case through one protocol. */
import { Definitions } from '@kvstore/cluster-client';
import { encodeQuotaLimits, folderQuotaId, quotaId } from '@kvstore/features/quotas/apply';
import { KvApi } from '@kvstore/service';
import type { GatewayHarness } from '../../test-support/gateway-harness.ts';
import type { Fields, OperationCases, Step, Write } from './case.ts';
import type { Driver, Result } from './drivers.ts';

/** A result, or only the error code if an error is expected and the protocol cannot express the request. */
export type Told = Result | Pick<Extract<Result, { readonly code: unknown }>, 'code'>;

export async function play(
  driver: Driver,
  gateway: GatewayHarness,
  operation: OperationCases,
  steps: readonly Step[],
): Promise<Told[]> {
  const results: Told[] = [];
  let before: Fields = {};
  for (const step of steps) {
    if (!('ask' in step)) {
      await write(gateway, step);
      continue;
    }
    const request = typeof step.ask === 'function' ? step.ask(before) : step.ask;
    const result = await driver.ask(operation, request);
    const expected = typeof step.reply === 'string' ? { code: step.reply } : { reply: step.reply };
    if (result === undefined) {
      expect(expected).toHaveProperty('code');
      results.push(expected);
      continue;
    }
    expect(result).toMatchObject(expected);
    if (step.reply === 'CONDITION_FAILED')
      expect(result).toMatchObject({ reason: step.reason ?? 'a reason in the case' });
    if (step.says !== undefined)
      expect(result).toHaveProperty('detail', expect.stringMatching(step.says));
    // Only the code is compared, because each protocol words its errors differently.
    results.push('code' in result ? { code: result.code } : result);
    before = 'reply' in result ? result.reply : { detail: result.detail };
  }
  return results;
}

async function write(gateway: GatewayHarness, step: Write): Promise<void> {
  const { client } = gateway;
  if ('sink' in step) {
    const added = await gateway.put(`/api/v1/admin/sinks/${step.sink}`, '{"destination":"pull"}');
    return expect(added.status).toBe(200);
  }
  if ('schema' in step) {
    const body = JSON.stringify({ prefix: step.prefix, schema: JSON.stringify(step.schema) });
    expect((await gateway.put('/api/v1/admin/schema?timeout=60s', body)).status).toBe(200);
    // Starts the validation thread, which can take longer than the default timeout on a busy machine.
    const refused = await gateway.put(`/api/v1/keys/${step.prefix}x?timeout=60s`, 'no JSON');
    return expect(refused.text).toContain('SCHEMA_VIOLATION');
  }
  if ('index' in step) {
    const { index, ...settings } = step;
    const added = await gateway.put(`/api/v1/admin/indexes/${index}`, JSON.stringify(settings));
    return expect(added.status).toBe(200);
  }
  if ('series' in step) {
    const body = JSON.stringify({ samples: step.samples });
    const added = await gateway.request(`/api/v1/series/${step.series}`, { method: 'POST', body });
    return expect(added.status).toBe(200);
  }
  if ('passMs' in step) {
    client.nowMs += step.passMs;
    return;
  }
  if ('compact' in step) return client.compact();
  const common = {
    namespace: ('namespace' in step && step.namespace) || 'default',
    conditions: [],
    principal: 'anonymous',
    idempotencyKey: undefined,
  };
  if ('quota' in step) {
    const limits = encodeQuotaLimits({ keys: undefined, bytes: undefined, ...step.quota });
    await new Definitions(client, common.principal).set(
      step.each ? folderQuotaId(common.namespace, step.each) : quotaId(common.namespace),
      limits,
      undefined,
      1_000,
    );
    return;
  }
  if ('delete' in step) {
    await client.write({ kind: 'delete', key: Buffer.from(step.delete), ...common }, 1_000);
    return;
  }
  if ('grantMs' in step) {
    await client.write({ kind: 'lease-grant', ttlMs: step.grantMs, ...common }, 1_000);
    return;
  }
  const { value = '', type = 'text/plain', tags = {}, ttlMs, lease } = step;
  // Uses `KvApi` instead of the client, because a large value is written in several steps.
  await new KvApi(client).put(
    {
      kind: 'put',
      key: Buffer.from(step.put),
      value: Buffer.from(value as string),
      contentType: type,
      tags: Object.entries(tags).map(([name, text]) => ({ name, value: text })),
      ttlMs,
      ...(lease !== undefined && { lease }),
      ...common,
      ...step.by,
    },
    1_000,
  );
}
