import type { GetOperation } from '@kvstore/testing';
import { MovingClient } from './moving-client.ts';
import { REFUSED, type StoreClient } from './store-client.ts';

const FOUND: GetOperation['result'] = { kind: 'not-found', revision: 1 };
const none = (code: string): GetOperation['result'] => ({ kind: 'not-applied', code });

/** Creates fake gateways that give `answers`, and records which of them were asked. */
function clientOf(...answers: readonly GetOperation['result'][]) {
  const asked: number[] = [];
  const stores = answers.map((answer, at) => {
    const get = (): Promise<GetOperation['result']> => {
      asked.push(at);
      return Promise.resolve(answer);
    };
    return { protocol: 'rest', get } as unknown as StoreClient;
  });
  return { client: new MovingClient(stores, 0), asked };
}

test('a request to an address without a gateway moves to the next address, and the client stays there', async () => {
  const { client, asked } = clientOf(none(REFUSED), FOUND);
  expect(await client.get('a')).toEqual(FOUND);
  expect(await client.get('a')).toEqual(FOUND);
  expect(asked).toEqual([0, 1, 1]);
});

test('each address is tried once', async () => {
  const { client, asked } = clientOf(none(REFUSED), none(REFUSED));
  expect(await client.get('a')).toEqual(none(REFUSED));
  expect(asked).toEqual([0, 1]);
});

test('a request that a gateway has refused is not repeated, and the next one goes elsewhere', async () => {
  const { client, asked } = clientOf(none('NO_LEADER'), FOUND);
  expect(await client.get('a')).toEqual(none('NO_LEADER'));
  expect(await client.get('a')).toEqual(FOUND);
  expect(asked).toEqual([0, 1]);
});
