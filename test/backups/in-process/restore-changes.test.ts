/** Restores beside the real state machine, whose indexes and quotas refuse any step that breaks them. */
import type { Command, Operation } from '@kvstore/state-machine';
import { encodeUtf8, SeededRandom } from '@kvstore/std';
import {
  folderQuota,
  quota,
} from '../../../libs/model/state-machine/src/features/definitions.test-support.ts';
import {
  addIndex,
  settle,
} from '../../../libs/model/state-machine/src/features/indexes.test-support.ts';
import {
  put,
  TestMachine,
  write,
} from '../../../libs/model/state-machine/src/machine.test-support.ts';
import { namesOf, restoreMachine, valuesOf } from './machine-restore.ts';

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8];
const JOB = '{"data":1,"attempts":0}';
const WORKER = '0123456789abcdef';

let store: TestMachine;
beforeEach(() => {
  store = new TestMachine();
  store.raise();
});

function run(...commands: readonly Command[]): void {
  for (const outcome of store.run(commands)) expect(outcome).not.toHaveProperty('code');
  settle(store);
}

/** Writes in one transaction. Undefined deletes a key. Returns the revision. */
function set(values: Readonly<Record<string, string | undefined>>) {
  const success = Object.entries(values).map(([name, text]): Operation => {
    const key = encodeUtf8(name);
    if (text === undefined) return { kind: 'delete', key };
    return {
      kind: 'put',
      key,
      value: encodeUtf8(text),
      contentType: '',
      tags: [],
      ttlMs: undefined,
    };
  });
  run({ kind: 'transaction', ...write, compares: [], success, failure: [] });
  return store.machine.revision;
}

function numbered(count: number, valueOf: (n: number) => string | undefined, prefix = 'k/') {
  return Object.fromEntries(Array.from({ length: count }, (_, n) => [prefix + n, valueOf(n)]));
}

const mail = (n: number, pad = 0): string => JSON.stringify({ mail: `${n}`, pad: 'x'.repeat(pad) });
const uniqueMail = () => addIndex('mail', ['/mail'], { isUnique: true });

test('a key is written if anything but its version and times differs', async () => {
  const revision = set(numbered(8, () => 'v'));
  const tags = [{ name: 'a', value: 'b' }];
  const same = { contentType: '' };
  run(
    put('k/0', 'other', same),
    put('k/1', 'v', { ...same, tags }),
    put('k/2', 'v', { contentType: 'text/html' }),
    put('k/3', 'v', { ...same, ttlMs: 60_000 }),
    put('k/4', 'v', same),
  );
  set({ 'k/5': undefined, 'k/6': undefined, 'k/more': 'v', outside: 'v' });
  set({ 'k/6': 'v' });
  const before = store.machine.revision;
  const counts = { writtenKeys: 6, deletedKeys: 1 };
  expect(await restoreMachine(store, revision, { prefix: 'k/' })).toMatchObject({
    ...counts,
    planned: counts,
  });
  expect(store.machine.revision).toBe(before + 7);
  expect(store.get('k/6')).toMatchObject({ createRevision: revision });
  expect(await restoreMachine(store, revision, { prefix: 'k/' })).toMatchObject({
    writtenKeys: 0,
    deletedKeys: 0,
  });
});

test('large values of one size are compared by their content', async () => {
  for (const key of ['same', 'other']) store.putChunks(key, ['ab', 'c']);
  const { revision } = store.machine;
  store.putChunks('same', ['a', 'bc']);
  store.putChunks('other', ['ab', 'd']);
  expect(await restoreMachine(store, revision)).toMatchObject({ writtenKeys: 1 });
  expect(store.text('other')).toBe('abc');
});

test('locks stay, and so do the keys that clients create meanwhile', async () => {
  const revision = set({ ...numbered(30, () => 'old'), lock: 'old' });
  set(numbered(30, () => 'new'));
  const [granted] = store.run([{ kind: 'lease-grant', ...write, ttlMs: 60_000 }]);
  const { lease } = granted as { lease: number };
  run(put('lock', 'held', { lease }), put('other-lock', 'held', { lease }));
  let created = 0;
  const between = () => void (created < 9 && set({ [`z/${created++}`]: 'new' }));
  expect((await restoreMachine(store, revision, { between })).planned).toMatchObject({
    keptKeys: 2,
    blockedKeys: 1,
  });
  expect(['k/0', 'lock', 'other-lock', 'z/0', 'z/8'].map((key) => store.text(key))).toEqual([
    'old',
    'held',
    'held',
    'new',
    'new',
  ]);
});

test.each(SEEDS)(
  'unique values and quotas hold, however often it is interrupted (%i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const drawState = () => {
      const free = Array.from({ length: 120 }, (_, n) => n + 100);
      const draw = () => mail(free.splice(random.below(free.length), 1)[0]!, random.below(9));
      return set(numbered(120, () => (random.below(6) === 0 ? undefined : draw())));
    };
    const revision = drawState();
    drawState();
    run(uniqueMail(), quota({ keys: 120, bytes: 120 * 40 }));
    const [wanted, old] = [await valuesOf(store, revision), await valuesOf(store)];
    for (let isDone = false; !isDone;) {
      let changes = 1 + random.below(4);
      const onChanged = () => {
        const names = new Set(namesOf(store));
        for (const name of old.keys()) if (wanted.has(name)) expect(names).toContain(name);
        if (--changes === 0) throw new Error('killed');
      };
      isDone = await restoreMachine(store, revision, { onChanged }).then(
        () => true,
        (error: Error) => (expect(error.message).toBe('killed'), false),
      );
      for (const [name, value] of await valuesOf(store))
        expect([old.get(name), wanted.get(name)]).toContain(value);
    }
    expect(await valuesOf(store)).toEqual(wanted);
  },
);

test.each([
  ['small', 0],
  ['larger than a transaction', 200_000],
])(
  'keys that swap %s unique values change together, and keep their metadata',
  async (_size, pad) => {
    const revision = set({ a: mail(1, pad), b: mail(2, pad), c: mail(3) });
    set({ a: mail(2), b: mail(1), c: undefined, d: mail(3) });
    run(uniqueMail());
    const indexed = store.machine.revision;
    await restoreMachine(store, revision);
    expect(await valuesOf(store)).toEqual(await valuesOf(store, revision));
    expect(store.machine.revision).toBe(indexed + 2);
    expect([store.get('a'), store.get('c')]).toMatchObject([
      { version: 3 },
      { version: 1, createRevision: revision },
    ]);
  },
);

test('a long chain of unique values is written in order, and a long cycle is refused first', async () => {
  const shifted = (by: number, modulo = Infinity) => {
    const values = Object.entries(numbered(600, (n) => mail((n + by) % modulo)));
    return [values.slice(0, 300), values.slice(300)].map((half) =>
      set(Object.fromEntries(half)),
    )[1]!;
  };
  const [chain, cycle] = [shifted(1), shifted(1, 600)];
  shifted(0);
  run(uniqueMail());
  const before = store.machine.revision;
  await expect(restoreMachine(store, cycle)).rejects.toThrow(
    '600 keys of the namespace default would exchange',
  );
  expect(store.machine.revision).toBe(before);
  expect(await restoreMachine(store, chain)).toMatchObject({ writtenKeys: 600 });
});

test.each([
  ['a namespace', () => quota({ keys: 20, bytes: 270 })],
  ['a folder', () => folderQuota('k/', { keys: 20, bytes: 270 })],
])('under the full quota of %s, room is freed before it is taken', async (_what, limit) => {
  const tooMany = set(numbered(21, () => '', 'k/f/a'));
  const revision = set({
    ...numbered(21, (n) => (n < 19 ? '' : undefined), 'k/f/a'),
    'k/f/m': 'x'.repeat(100),
  });
  set({
    ...numbered(19, () => undefined, 'k/f/a'),
    ...numbered(19, () => 'xxxxx', 'k/f/z'),
    'k/f/m': '',
  });
  run(limit());
  await expect(restoreMachine(store, tooMany)).rejects.toThrow('would have 21 keys');
  await restoreMachine(store, revision);
  expect(await valuesOf(store)).toEqual(await valuesOf(store, revision));
});

test('an index in the order of creation refuses a restore that would lose that order', async () => {
  const revision = set({ 'a/1': '', 'b/1': '' });
  set({ 'a/1': undefined, 'b/1': undefined });
  run(addIndex('created', ['create_revision'], { prefix: 'a/' }));
  const restore = (prefix: string) =>
    restoreMachine(store, revision, { prefix, keepsCreation: false });
  await expect(restore('a')).rejects.toThrow(
    'the index created of the namespace default lists keys in the order',
  );
  expect(await restore('b')).toMatchObject({ writtenKeys: 1 });
});

describe.each(['queues/mail/', 'queues/dead/'])('the queue %s', (queue) => {
  const IDS = ['a', 'b/ids/c', 'dead/d', ...Array.from({ length: 20 }, (_, n) => `job-${n}`)];
  let time = 0;
  const keysOfJob = (names: readonly string[], id: string): readonly string[] =>
    names.filter(
      (name) =>
        name.slice(queue.length).replace(/^(dead|(waiting|running)\/[^/]+)\//, '!') === `!${id}`,
    );

  /** Does what a producer or a worker would do next with the id. */
  function advance(id: string, random: SeededRandom): void {
    const [current] = keysOfJob(namesOf(store), id);
    const hint = `${String(++time).padStart(16, '0')}-100000000000`;
    const idKey = `${queue}ids/${id}`;
    if (current === undefined) {
      if (store.get(idKey) === 'not-found')
        set({ [idKey]: hint, [`${queue}waiting/${hint}/${id}`]: JOB });
    } else if (current.startsWith(`${queue}waiting/`)) {
      set({ [current]: undefined, [`${queue}running/${WORKER}/${id}`]: JOB });
    } else if (current.startsWith(`${queue}running/`) && random.below(2) === 0) {
      set({ [current]: undefined, [`${queue}dead/${id}`]: JOB });
    } else {
      set({ [current]: undefined, [idKey]: undefined });
    }
  }

  function expectWholeJobs(): void {
    const names = namesOf(store);
    const broken = IDS.filter(
      (id) => keysOfJob(names, id).length !== Number(names.includes(`${queue}ids/${id}`)),
    );
    expect(broken).toEqual([]);
  }

  test.each(SEEDS.slice(0, 4))(
    'has one job for each known id, beside producers and workers (%i)',
    async (seed) => {
      const random = new SeededRandom(seed);
      const work = (steps: number) => {
        for (let n = 0; n < steps; n++) advance(IDS[random.below(IDS.length)]!, random);
        return store.machine.revision;
      };
      const revision = work(50);
      work(50);
      const options = { prefix: queue, onChanged: expectWholeJobs };
      await restoreMachine(store, revision, { ...options, between: () => void work(1) });
      await restoreMachine(store, revision, options);
      expect(await valuesOf(store)).toEqual(await valuesOf(store, revision));
    },
  );

  test('is not restored in part', async () => {
    const random = new SeededRandom(1);
    advance('a', random);
    const { revision } = store.machine;
    for (const id of ['a', 'job-1']) advance(id, random);
    for (const prefix of [`${queue}waiting/`, `${queue}ids/`])
      await expect(restoreMachine(store, revision, { prefix })).rejects.toMatchObject({
        remedy: `Restore the prefix "${queue}".`,
      });
  });
});
