import { ByteWriter, type LogTimeMs, type Revision } from '@kvstore/std';
import * as fc from 'fast-check';
import { beginApplied, decodeOutcomes, encodeOutcome, encodeOutcomes } from './outcome-codec.ts';
import type { BatchOutcome, Outcome } from './outcome.ts';

const revision = fc.maxSafeNat() as unknown as fc.Arbitrary<Revision>;
const time = fc.maxSafeNat() as unknown as fc.Arbitrary<LogTimeMs>;
const end = fc.integer({ min: 1, max: 2 ** 50 }) as unknown as fc.Arbitrary<LogTimeMs>;
const outcome: fc.Arbitrary<Outcome> = fc.oneof(
  fc.record({
    kind: fc.constant('put' as const),
    revision,
    version: fc.maxSafeNat(),
    createRevision: revision,
    createdAt: time,
    updatedAt: time,
    expiresAt: fc.option(end, { nil: undefined }),
  }),
  fc.record({ kind: fc.constant('deleted' as const), revision, existed: fc.boolean() }),
  fc.record({ kind: fc.constant('session-registered' as const), session: fc.maxSafeNat() }),
  fc.record({ kind: fc.constant('kept-alive' as const) }),
  fc.record({
    kind: fc.constant('leased' as const),
    lease: fc.maxSafeNat(),
    ttlMs: fc.maxSafeNat(),
    expiresAt: time,
  }),
  fc.record({ kind: fc.constant('lease-revoked' as const), revision, deleted: fc.nat(1_000) }),
  fc.record({
    kind: fc.constant('rejected' as const),
    code: fc.constantFrom(1 as const, 2 as const, 3 as const),
    revision,
    actualModRevision: revision,
    actualVersion: fc.maxSafeNat(),
    detail: fc.string({ unit: 'binary' }),
  }),
);
const batch: fc.Arbitrary<BatchOutcome> = fc.oneof(
  fc.record({ kind: fc.constant('applied' as const), outcomes: fc.array(outcome) }),
  fc.record({
    kind: fc.constantFrom('session-expired' as const, 'stale' as const, 'window-exceeded' as const),
  }),
);

test('batch outcomes round-trip', async () => {
  await fc.assert(
    fc.property(batch, (each) => {
      expect(decodeOutcomes(encodeOutcomes(each))).toEqual(each);
    }),
  );
});

test('outcomes encoded one by one give the same bytes as when encoded together', async () => {
  await fc.assert(
    fc.property(fc.array(outcome), (outcomes) => {
      const writer = new ByteWriter();
      beginApplied(writer, outcomes.length);
      for (const each of outcomes) encodeOutcome(writer, each);
      expect(writer.finish()).toEqual(encodeOutcomes({ kind: 'applied', outcomes }));
    }),
  );
});
