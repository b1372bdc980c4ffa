/** What a replica knows about dead ranges depends on its readers and restarts. Its outcomes must not. */
import { encodeUtf8, revision } from '@kvstore/std';
import { amount, type Dice, forSeeds, range } from '@kvstore/testing';
import type { Command } from '../commands/command.ts';
import { quota } from '../features/definitions.test-support.ts';
import { FEATURE_LEVEL, WORK_LIMIT_LEVEL } from '../feature-level.ts';
import { addIndex, indexQuery, removeIndex } from '../features/indexes.test-support.ts';
import { del, put, TestMachine, write } from '../machine.test-support.ts';
import { deleteOf, nested, WireMachine } from '../nested/nested.test-support.ts';
import { newestVersionKey, setRevision } from '../keys/ordered-keys.ts';

const keyOf = (n: number): string => `k${1_000 + n}`;

function commandsOf(dice: Dice, present: number): readonly Command[] {
  const first = dice.below(300);
  const [from, to] = [keyOf(first), keyOf(first + 1 + dice.below(150))];
  const putAt = (n: number) =>
    put(keyOf(n), `{"n":${dice.below(8)}}`, { ttlMs: dice.pick([undefined, 20]) });
  const past = revision(1 + dice.below(present + 1));
  const bounds = { from: encodeUtf8(from), to: encodeUtf8(to) };
  const churn = Array.from({ length: 30 }, (_, n) => [putAt(first + n), del(keyOf(first + n))]);
  return dice.pick<readonly Command[]>([
    churn.flat(),
    dice.list(8, () => putAt(dice.below(300))),
    [{ kind: 'delete-range', ...write, ...bounds, notAfter: dice.pick([undefined, past]) }],
    [nested([deleteOf(from, to)])],
    [dice.oneIn(6) ? removeIndex('n') : addIndex('n', ['number:/n'], { isUnique: true })],
    [quota(dice.pick([undefined, { keys: 1_000 }]))],
  ]);
}

test.each([WORK_LIMIT_LEVEL, FEATURE_LEVEL])(
  'at level %i, a replica with readers decides and answers like one that keeps restarting',
  (level) =>
    forSeeds(amount(1, 20), (dice) => {
      const [warm, cold] = [new TestMachine(), new TestMachine()];
      for (const each of [warm, cold]) {
        each.raise(level);
        each.run([addIndex('n', ['number:/n'], { isUnique: true })]);
      }
      for (let stamp = 1; stamp <= 120; stamp++) {
        const commands = commandsOf(dice, warm.machine.revision);
        cold.restart();
        expect(warm.run(commands, { stamp })).toEqual(cold.run(commands, { stamp }));
        expect(warm.machine.lastEntryWork).toBe(cold.machine.lastEntryWork);
        for (const each of [warm, cold]) each.clock(stamp);
        const reverse = dice.oneIn(2);
        const query = dice.pick([
          range({ reverse }),
          range({ reverse, delimiter: encodeUtf8('2') }),
          indexQuery('n', { reverse }),
        ]);
        cold.restart();
        expect(warm.machine.query(query, () => false)).toEqual(
          cold.machine.query(query, () => false),
        );
      }
      expect(warm.store.dump()).toEqual(cold.store.dump());
    }),
  300_000,
);

test('a cursor that points between the versions of a live key does not hide that key', () => {
  const machine = new WireMachine();
  for (let n = 0; n < 40; n++) machine.run([put(keyOf(n), 'v'), del(keyOf(n))]);
  const betweenVersions = newestVersionKey('default', encodeUtf8(keyOf(0)));
  setRevision(betweenVersions, machine.machine.revision);
  machine.run([put(keyOf(0), 'v')]);
  const namespace = String.fromCharCode(...betweenVersions.subarray(1));
  const resumeAt = { namespace, key: Uint8Array.of(1) };
  expect(machine.ask({ kind: 'namespaces', at: undefined, resumeAt })).toMatchObject({
    namespaces: [{ name: 'default', keys: 1 }],
  });
  expect(machine.ask(range())).toMatchObject({ count: 1 });
});
