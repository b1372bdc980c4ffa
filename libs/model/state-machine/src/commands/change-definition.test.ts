import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { DEFINITION_BYTES_MAX, DEFINITIONS_PER_KIND_MAX } from '../features/definition-table.ts';
import { change, definitionsOf } from '../features/definitions.test-support.ts';
import { TestMachine } from '../machine.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';

const id = { kind: 'sink', namespace: 'shop', name: 'a' };
const set = (text: string) => ({ kind: 'set', body: encodeUtf8(text) }) as const;
const claim = (holder: string) => ({ kind: 'claim', holder, ttlMs: 1_000 }) as const;
const unmet = (actualVersion: number) => ({ code: RejectCode.conditionFailed, actualVersion });

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});

test('changing a definition needs feature level 9', () => {
  machine = new TestMachine();
  machine.raise(8);
  expect(machine.run([change(id, set('x'))])).toMatchObject([{ code: RejectCode.featureLevel }]);
});

test('a change compares versions, which are never reused, and takes no revision', () => {
  const remove = { kind: 'delete' } as const;
  expect(
    machine.run([
      change(id, set('first'), 0),
      change(id, set('late'), 0),
      change(id, remove, 7),
      change(id, remove, 1),
      change(id, remove),
    ]),
  ).toMatchObject([
    { version: 1, existed: false },
    unmet(1),
    unmet(1),
    { version: 0, existed: true },
    { version: 0, existed: false },
  ]);
  machine.restart();
  expect(machine.run([change(id, set('second')), change(id, set('stale'), 1)])).toMatchObject([
    { version: 2 },
    unmet(2),
  ]);
  const { definitions } = definitionsOf(machine, ['sink', 'shop', 'a']);
  expect(definitions.map(({ body }) => decodeUtf8(body))).toEqual(['second']);
  expect(machine.machine.revision).toBe(0);
});

test('a claim excludes others until it expires, and ends the steps of the former holder', () => {
  const first = [change(id, claim('one')), change(id, set('')), change(id, claim('one'))];
  expect(machine.run(first, { stamp: 5_000 })).toMatchObject([unmet(0), {}, { version: 2 }]);
  expect(
    machine.run([change(id, set('step'), 2), change(id, claim('two'))], { stamp: 5_999 }),
  ).toMatchObject([{ version: 3 }, unmet(3)]);
  expect(
    machine.run([change(id, claim('two')), change(id, set('late'), 3)], { stamp: 6_000 }),
  ).toMatchObject([{ version: 4 }, unmet(4)]);
  expect(definitionsOf(machine, []).definitions).toMatchObject([
    { claim: { holder: 'two', expiresAt: 7_000 }, body: encodeUtf8('step') },
  ]);
});

test('a query finds exactly the ids that begin with its parts', () => {
  const others = [{ name: 'ab' }, { name: 'a\0' }, { namespace: '' }, { kind: 'sinks' }];
  machine.run([id, ...others].map((each) => change({ ...id, ...each }, set(''))));
  const prefixes = [[], ['sink'], ['sink', 'shop'], ['sink', 'shop', 'a'], ['sin']];
  expect(prefixes.map((each) => definitionsOf(machine, each).definitions.length)).toEqual([
    5, 4, 3, 1, 0,
  ]);
});

test('invalid and oversized definitions are refused', () => {
  const outcomes = machine.run([
    change({ ...id, kind: '' }, set('')),
    change({ ...id, namespace: 'No' }, set('')),
    change({ ...id, name: 'é'.repeat(128) }, set('')),
    change(id, set('x'.repeat(DEFINITION_BYTES_MAX + 1))),
    change(id, claim('')),
    change({ kind: 'quota', namespace: 'shop', name: '' }, set('no limits')),
  ]);
  for (const each of outcomes) expect(each).toMatchObject({ code: RejectCode.invalidArgument });
});

test('a kind at its limit accepts no more definitions, leaves room for others, and is listed in pages', () => {
  const names = Array.from({ length: DEFINITIONS_PER_KIND_MAX }, (_, n) => String(100_000 + n));
  machine.run(names.map((name) => change({ ...id, name }, set(''))));
  machine.restart();
  expect(
    machine.run([
      change(id, set('')),
      change({ ...id, name: '100000' }, set('')),
      change({ ...id, kind: 'other' }, set('')),
    ]),
  ).toMatchObject([{ code: RejectCode.definitionsFull }, { existed: true }, { existed: false }]);
  const listed: string[] = [];
  let resumeAt: Uint8Array | undefined;
  do {
    const page = definitionsOf(machine, ['sink'], resumeAt);
    listed.push(...page.definitions.map((each) => each.id.name));
    ({ resumeAt } = page);
  } while (resumeAt !== undefined);
  expect(listed.join()).toBe(names.join());
});
