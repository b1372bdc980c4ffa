import { MemoryBus } from '@kvstore/bus';
import { LIVE, type Payload, payloadBytes } from '@kvstore/contract';
import { chain, logIndex, nodeId, term } from '@kvstore/std';
import { VirtualTime } from '@kvstore/testing';
import { Wire } from './wire.ts';

test.each([
  ['near', [undefined, 10, undefined, 40]],
  ['far', [undefined, undefined, undefined, undefined]],
] as const)(
  'only the own storage is told the chain before an entry, and not after a gap: %s',
  (to, expected) => {
    const sent: Uint8Array[] = [];
    const lane = { publish: (_: string, payload: Payload) => sent.push(payloadBytes(payload)) > 0 };
    const options = {
      node: nodeId('node-1'),
      cluster: 'test',
      group: 'g0',
      incarnation: 1,
      secret: new Uint8Array(32),
      lanes: { data: new MemoryBus(), control: new MemoryBus() },
      storageLanes: { near: lane, far: lane, gateway: 'gateway-1' },
      clock: new VirtualTime(),
    };
    const wire = new Wire(options, () => term(1));
    const body = new Uint8Array(0);
    for (const at of [1, 2, 4, 5]) {
      wire.live(
        to,
        { index: logIndex(at), term: term(1), kind: 1, chain: chain(10 * at), body },
        [],
      );
    }
    expect(sent.map((bytes) => wire.frames.unwrap(bytes, LIVE)!.body.previousChain)).toEqual(
      expected,
    );
  },
);
