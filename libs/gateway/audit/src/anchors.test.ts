import { type Anchor, Anchors, CHAINS_MAX, GATEWAYS_MAX } from './anchors.ts';
import { MemoryAnchors } from './audit.test-support.ts';

function anchor(started: number, seq: number, gateway = 'gateway-1'): Anchor {
  return { gateway, destination: 'file', chain: `chain-${started}`, started, seq, mac: `${seq}` };
}

test('nothing is written while no record is added', async () => {
  const store = new MemoryAnchors();
  const anchors = new Anchors('gateway-1', store);
  for (const seq of [1, 1, 5, 5]) await anchors.save([anchor(1, seq)]);
  expect([store.writes, store.all]).toEqual([2, [anchor(1, 5)]]);
});

test('anchors are raised again if the store has gone back to an older state', async () => {
  const store = new MemoryAnchors();
  const before = new Anchors('gateway-1', store);
  await before.save([anchor(1, 3)]);
  const backup = new Map(store.documents);
  await before.save([anchor(1, 9)]);
  const running = new Anchors('gateway-1', store);
  await running.save([anchor(2, 4)]);
  for (const restored of [backup, new Map()]) {
    store.documents = restored;
    await running.save([anchor(2, 4)]);
    expect(store.all).toEqual([anchor(1, 9), anchor(2, 4)]);
  }
});

test('a gateway that restarts all the time displaces only its own oldest anchors, whatever its clock says', async () => {
  const store = new MemoryAnchors();
  await new Anchors('other', store).save([anchor(0, 1, 'other')]);
  for (let start = 1; start <= CHAINS_MAX + 5; start++) {
    await new Anchors('gateway-1', store).save([anchor(100 - start, 1)]);
  }
  expect(store.all.length).toBe(CHAINS_MAX + 1);
  expect(store.all.slice(0, 2)).toEqual([anchor(0, 1, 'other'), anchor(94, 1)]);
});

test('when gateway names keep changing, the most recent writers are kept, regardless of their clocks', async () => {
  const store = new MemoryAnchors();
  for (let n = 1; n <= GATEWAYS_MAX + 5; n++) {
    await new Anchors(`pod-${n}`, store).save([anchor(100 - n, 1, `pod-${n}`)]);
  }
  expect([store.documents.size, store.all[0]?.gateway]).toEqual([GATEWAYS_MAX, 'pod-6']);
});
