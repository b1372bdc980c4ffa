/** Concurrent requests whose input alone is heavy: by its sum, or once it is parsed or decompressed. */
import { amount } from '@kvstore/testing';
import { type Answer, base64, ETCD_PROTOCOLS, PROTOCOLS } from './clients.ts';
import { PREFIX, times } from './contents.ts';
import { graphqlPost } from './graphql-request.ts';
import { TIMEOUT } from './rest-request.ts';
import type { Trial } from './trial.ts';

const key = `${PREFIX}burst`;
const COPIES = amount(2, 16, 2);
const WRITES = amount(32, 160, 32);
/** When parsed, these elements become objects, exact numbers and proxies. */
const TINY_ELEMENTS = ['{"0":0}', '1.0', '{}'].slice(0, amount(1, 3, 1));
const PUT_JSON = `mutation ($v: JSON) { put(input: {key: "${key}", json: $v}) { revision } }`;

export const BURSTS: Readonly<Record<string, (trial: Trial) => Promise<void>>> = {
  async 'large writes'(trial) {
    const { clients } = trial;
    const value = 'v'.repeat(300_000);
    for (const protocol of PROTOCOLS) {
      expect(
        await codesOf(trial, protocol, WRITES, () => clients.send(protocol, 'Put', { key, value })),
      ).toEqual(['OK']);
    }
    const put = { key: base64(key), value: base64(value) };
    for (const protocol of ETCD_PROTOCOLS) {
      const codes = await codesOf(trial, protocol, WRITES, () =>
        clients.sendEtcd(protocol, 'Put', put),
      );
      // A request in JSON cannot raise its time limit, which a busy machine may exceed.
      if (protocol === 'etcd gRPC') expect(codes).toEqual(['OK']);
    }
  },

  async 'compressed messages'(trial) {
    const put = { key, value: '\0'.repeat(16_000_000) };
    const send = () => trial.clients.send('gRPC with gzip', 'Put', put);
    expect(await codesOf(trial, 'gzip', amount(2, 40, 2), send)).toContain('OK');
  },

  async 'JSON with a million elements'(trial) {
    const { clients } = trial;
    for (const element of TINY_ELEMENTS) {
      const json = listOf(element, 4_000_000);
      const requests = [
        {
          method: 'POST',
          target: `/api/v1/transaction?${TIMEOUT}`,
          body: `{"operations":[{"type":"PUT","key":"${key}","json":${json}}]}`,
        },
        graphqlPost(`{"query":${JSON.stringify(PUT_JSON)},"variables":{"v":${json}}}`),
      ];
      for (const request of requests) {
        const codes = await codesOf(trial, `${element} to ${request.target}`, COPIES, () =>
          clients.sendHttp(request),
        );
        expect(codes).toEqual(['OK']);
        expect((await clients.send('REST', 'Get', { key })).text === json).toBe(true);
      }
    }
  },

  async 'lists beyond their limits'(trial) {
    const { clients } = trial;
    const entries = times(99_000, () => ({ key: 'k' }));
    for (const protocol of PROTOCOLS) {
      const codes = await codesOf(trial, protocol, COPIES, () =>
        clients.send(protocol, 'BatchPut', { entries }),
      );
      expect(codes).toEqual(['INVALID_ARGUMENT']);
    }
    const success = times(1_000_000, () => ({}));
    const codes = await codesOf(trial, 'etcd JSON', COPIES, () =>
      clients.sendEtcd('etcd JSON', 'Txn', { success }),
    );
    expect(codes).toEqual(['INVALID_ARGUMENT']);
  },

  async 'texts of 23 MB'(trial) {
    const role = { role: 'r', permissions: [`kvstore:read:${':\0'.repeat(11_500_000)}`] };
    const codes = await codesOf(trial, 'gRPC', COPIES, () =>
      trial.clients.send('gRPC', 'RoleSet', role),
    );
    expect(codes).toEqual(['INVALID_ARGUMENT']);
  },

  async 'documents that use one variable many times'(trial) {
    const entries = times(1_000, (n) => `{key: "${PREFIX}${n}", text: $v}`).join();
    const query = `mutation ($v: String) { batchPut(input: {entries: [${entries}]}) { revision } }`;
    const request = graphqlPost(JSON.stringify({ query, variables: { v: 'v'.repeat(300_000) } }));
    await codesOf(trial, 'GraphQL', COPIES, () => trial.clients.sendHttp(request));
  },

  async 'values that a schema validates'(trial) {
    const { clients } = trial;
    await clients.require('SchemaSet', { prefix: PREFIX, schema: '{"items":{"type":"object"}}' });
    const put = { key, value: listOf('{}', 320_000) };
    await codesOf(trial, 'REST', 4 * COPIES, () => clients.send('REST', 'Put', put));
  },
};

function listOf(element: string, bytes: number): string {
  return `[${`${element},`.repeat(bytes / (element.length + 1))}${element}]`;
}

/** The distinct codes of `count` concurrent requests. */
export async function codesOf(
  trial: Trial,
  title: string,
  count: number,
  send: (n: number) => Promise<Answer>,
): Promise<readonly string[]> {
  const answers = await trial.step(title, () => Promise.all(times(count, send)));
  return [...new Set(answers.map(({ code }) => code))];
}
