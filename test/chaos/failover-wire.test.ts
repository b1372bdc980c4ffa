import { FailoverWire } from './failover-wire.ts';
import { CallError, ConnectionRefused, type Wire } from './model/wires/wire.ts';

const REFUSED = new ConnectionRefused('nothing listens');

/** Gateways that fail with these errors, or else answer. `asked` records their indexes. */
function gateways(...errors: readonly (CallError | undefined)[]) {
  const asked: number[] = [];
  const wires = errors.map((refusal, at) => {
    const call = () => {
      asked.push(at);
      return refusal === undefined ? Promise.resolve({}) : Promise.reject(refusal);
    };
    return { call } as unknown as Wire;
  });
  const wire = new FailoverWire(wires, 0);
  return { get: () => wire.call('Get', { key: 'a' }, 1_000), asked };
}

test('a request to an address without a gateway moves to the next address, and the caller stays there', async () => {
  const { get, asked } = gateways(REFUSED, undefined);
  await get();
  await get();
  expect(asked).toEqual([0, 1, 1]);
});

test('each address is tried once, and then the call has certainly failed', async () => {
  const { get, asked } = gateways(REFUSED, REFUSED);
  await expect(get()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  expect(asked).toEqual([0, 1]);
});

test('a request that a gateway has refused is not repeated, and the next one goes elsewhere', async () => {
  const { get, asked } = gateways(new CallError('NO_LEADER', ''), undefined);
  await expect(get()).rejects.toMatchObject({ code: 'NO_LEADER' });
  await get();
  expect(asked).toEqual([0, 1]);
});
