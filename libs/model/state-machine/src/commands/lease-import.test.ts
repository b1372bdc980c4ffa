import { write } from '../machine.test-support.ts';
import { nested, putOf, WireMachine } from '../nested/nested.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import { checkStore } from '../store-check.test-support.ts';

const LEASE = -7n;
let machine: WireMachine;

function importLease(ttlMs: number, remainingMs: number, lease = LEASE) {
  return machine.do({ kind: 'lease-import', ...write, lease, ttlMs, remainingMs });
}

function expectExpiryAt(stamp: number): void {
  machine.clock(stamp - 1);
  expect(machine.text('k')).toBe('v');
  machine.clock(stamp);
  expect(machine.text('k')).not.toBe('v');
  checkStore(machine.store);
}

beforeEach(() => {
  machine = new WireMachine();
  machine.entry([], { stamp: 1_000, opening: true });
  importLease(1e9, 1e9);
  machine.do(nested([putOf('k', 'v', { lease: LEASE })]));
  importLease(60_000, 5_000);
  machine.restart();
});

test('an imported lease expires after its remaining time, even under a leader that is new', () => {
  expectExpiryAt(6_000);
});

test('a keep-alive extends an imported lease by its whole time to live', () => {
  machine.do({ kind: 'lease-keep-alive', ...write, lease: LEASE });
  expectExpiryAt(61_000);
});

test('a later change of leader extends an imported lease like any other', () => {
  machine.entry([], { stamp: 2_000, opening: true });
  expectExpiryAt(62_000);
});

test.each([
  [60_000, 5_000, 0n],
  [60_000, 60_001, LEASE],
  [60_000, 0, LEASE],
])('%d ms with %d ms left for the id %s is refused', (ttlMs, remainingMs, lease) => {
  expect(importLease(ttlMs, remainingMs, lease)).toMatchObject({
    code: RejectCode.invalidArgument,
  });
  expectExpiryAt(6_000);
});
