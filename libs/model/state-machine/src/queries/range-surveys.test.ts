import { decodeUtf8, encodeUtf8, type Revision, SeededRandom } from '@kvstore/std';
import { changes, MemoryOrderedStore } from '@kvstore/testing';
import { del, put } from '../machine.test-support.ts';
import { deleteOf, nested, putOf, WireMachine } from '../nested/nested.test-support.ts';
import { namespaceEnd, newestVersionKey, setRevision } from '../keys/ordered-keys.ts';
import type { ChangesQuery, ChangesResult } from './changes.ts';
import { nextOfInterest, RangeSurveys } from './range-surveys.ts';

test.each([1, 2, 3])('ranges get the changes that the whole log has for them (seed %i)', (seed) => {
  const random = new SeededRandom(seed);
  const machine = new WireMachine();
  const anyKey = () => `${'abccccccccccccccccccccccc'[random.below(25)]}${random.below(60)}`;
  const writeSome = (count: number): void => {
    for (let n = 0; n < count; n++) {
      const many = [...new Set(Array.from({ length: 30 }, anyKey))].map((key) => putOf(key, ''));
      const rare = [nested(many), nested([deleteOf('a', 'a3')]), del(anyKey())];
      machine.do(rare[random.below(40)] ?? put(anyKey(), ''));
    }
  };
  const readAll = (query: ChangesQuery, between = () => {}): string[] => {
    const found: string[] = [];
    for (let { at } = query; at!.revision <= machine.machine.revision;) {
      between();
      const page = machine.ask({ ...query, at }, random.below(2) === 0) as ChangesResult;
      for (const { key, record } of page.changes)
        found.push(`${decodeUtf8(key)}@${record.modRevision}`);
      at = page.next;
    }
    return found;
  };
  writeSome(500);
  for (let round = 0; round < 60; round++) {
    const [from, to] = [
      ['a', 'b'],
      ['a', 'c'],
      ['b1', 'b2'],
      ['c', 'b'],
    ][random.below(4)]!;
    const after = random.below(machine.machine.revision);
    const bounds = { namespace: 'default', from: encodeUtf8(from!), to: encodeUtf8(to!) };
    const found = readAll(changes(after, bounds), () => writeSome(random.below(2)));
    const isInRange = (change: string) => change >= from! && change < to!;
    expect(found).toEqual(readAll(changes(after)).filter(isInRange));
  }
});

test('a survey of more revisions than it can keep rules out none of the older ones', () => {
  const versionAt = (revision: number) => {
    const key = newestVersionKey('default', encodeUtf8('hot'));
    setRevision(key, revision as Revision);
    return { key, value: Uint8Array.of(1) };
  };
  const current = 40_000 as Revision;
  const store = MemoryOrderedStore.of(
    Array.from({ length: current / 2 }, (_, n) => versionAt(current - 2 * n)),
  );
  const range = { from: newestVersionKey('default', encodeUtf8('a')), to: namespaceEnd('default') };
  const request = { at: 1 as Revision, current, steps: current };
  const changed = new RangeSurveys(store).advance(range, request)!;
  expect(changed.revisions.length).toBeLessThan(current / 4);
  for (let at = 2; at <= current; at += 2) expect(nextOfInterest(changed, at)).toBe(at);
  expect(nextOfInterest(changed, current - 1)).toBe(current);
});
