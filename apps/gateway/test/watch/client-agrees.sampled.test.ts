/** For each combination of a watch's options, `kv.watch` gives what the plain protocol gives. */
import 'reflect-metadata';
import { KvClient, KvError, Watch, type WatchEvent, type WatchOptions } from '@kvstore/client';
import { crash } from '@kvstore/std';
import { eventually, some } from '@kvstore/testing';
import { Detour } from '../../test-support/detour.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { type Message, type Request, WATCHERS } from './watchers.ts';

type Keys = Exclude<Parameters<KvClient['watch']>[0], string | undefined>;
type Query = Pick<WatchOptions, 'index' | 'eq' | 'from' | 'to' | 'limit' | 'reverse'>;
type Start = Pick<WatchOptions, 'current' | 'fromRevision' | 'previous'>;

/** What a watch has delivered, as text. `revision` is that of its last event. */
interface Transcript {
  readonly lines: string[];
  isOpen: boolean;
  revision: number;
}

const RESET = 'reset';
const FAILED = Infinity;
const FUTURE = 1_000_000;
const KEYS: readonly Keys[] = [{ prefix: 'w/' }, { start: 'w/b', end: 'w/f' }, { key: 'w/b' }];
const QUERIES: readonly Query[] = [
  {},
  { reverse: true },
  { limit: 2 },
  { limit: 2, reverse: true },
  { index: 'rank' },
  { index: 'rank', eq: ['x'], from: '2', to: '8' },
  { index: 'rank', eq: ['x'], limit: 2, reverse: true },
];

const gateway = gatewayForAllTests();
const { client: store } = gateway;
const disconnects: (() => void)[] = [];
let detour: Detour;
let writer: KvClient;
let kv: KvClient;

beforeEach(async () => {
  store.clear();
  detour = await Detour.start(gateway.gateway.httpPort);
  writer = gateway.connect();
  kv = new KvClient(`127.0.0.1:${detour.port}`, { timeout: '60s' });
  await writer.addIndex('rank', { fields: ['/team', 'number:/rank'] });
  for (const [rank, name] of ['e', 'a', 'c', 'b', 'd', 'f'].entries()) await put(name, rank + 1);
});
afterEach(async () => {
  for (const disconnect of disconnects.splice(0)) disconnect();
  await Promise.all([kv.close(), writer.close()]);
  detour.end();
});

async function put(name: string, rank: number, team = 'x'): Promise<number> {
  return (await writer.put(`w/${name}`, { team, rank })).revision;
}

/** Deletes, moves, expires and creates keys. */
async function change(deleted: string, moved: string, created: string): Promise<number> {
  await writer.delete(`w/${deleted}`);
  await put(moved, 7, 'y');
  await writer.put(`w/${created}`, { team: 'x', rank: 5 }, { ttl: '1s' });
  store.nowMs += 1_000;
  return put(created, 6);
}

/** A revision that has an event for every watch. */
async function leaveOnlyB(): Promise<number> {
  const changes = writer.atomic().set('w/b', { team: 'x', rank: 3 });
  for await (const key of writer.keys('w/')) if (key !== 'w/b') changes.delete(key);
  return (await changes.commit()).revision;
}

function lineOf(event: NonNullable<Message['events']>[number], revision: number): string {
  const { type, key, version, order, left, previous } = event;
  const before = (previous as { readonly version: number } | undefined)?.version;
  return JSON.stringify({ revision, type, key, version, order, left: left || undefined, before });
}

function overProtocol(keys: Keys, query: Query, { fromRevision, ...start }: Start): Transcript {
  const transcript: Transcript = { lines: [], isOpen: false, revision: 0 };
  const { limit, reverse, ...live } = query;
  const request = { ...keys, ...start, from: fromRevision, limit, reverse, live } as Request;
  const message = ({ revision, snapshot, events = [] }: Message): void => {
    if (snapshot?.first === true) transcript.lines.push(RESET);
    for (const event of events) {
      const { mod_revision: writtenAt = 0 } = event as { readonly mod_revision?: number };
      transcript.lines.push(lineOf(event, snapshot ? writtenAt : revision));
    }
    transcript.isOpen ||= revision > 0 || start.current !== true;
    if (events.length > 0) transcript.revision = revision;
  };
  disconnects.push(WATCHERS.websocket(gateway, request, { message, end: failer(transcript) }));
  return transcript;
}

function overClient(keys: Keys, options: WatchOptions, reader: Reader): Transcript {
  const transcript: Transcript = { lines: [], isOpen: false, revision: 0 };
  const onReset = () => transcript.lines.push(RESET);
  const watch = kv.watch(keys, { ...options, ...(reader.hasOnReset && { onReset }) });
  const read = async (): Promise<void> => {
    await watch.ready;
    transcript.isOpen = true;
    for await (const event of reader.eventsOf(watch)) {
      const version = event.type === 'put' ? { version: event.entry.version } : {};
      transcript.lines.push(lineOf({ ...event, ...version }, event.revision));
      transcript.revision = event.revision;
    }
  };
  read().catch((error) => failer(transcript)(KvError.is(error) ? error.code : String(error)));
  return transcript;
}

function failer(transcript: Transcript): (code: string) => void {
  return (code) => {
    if (transcript.revision !== FAILED) transcript.lines.push(code);
    Object.assign(transcript, { isOpen: true, revision: FAILED });
  };
}

interface Reader {
  readonly name: string;
  readonly hasOnReset: boolean;
  eventsOf(watch: Watch): AsyncIterable<WatchEvent>;
}

async function* eventsOfBatches(watch: Watch): AsyncGenerator<WatchEvent> {
  for await (const { events } of watch.batches()) yield* events;
}

const READERS: readonly Reader[] = [
  { name: 'events', hasOnReset: false, eventsOf: (watch) => watch },
  { name: 'batches', hasOnReset: false, eventsOf: eventsOfBatches },
  { name: 'events with onReset', hasOnReset: true, eventsOf: (watch) => watch },
  { name: 'batches with onReset', hasOnReset: true, eventsOf: eventsOfBatches },
];

function startsAt(revisions: readonly number[]): Start[] {
  return [{}, ...revisions.map((fromRevision) => ({ fromRevision }))].flatMap((from) =>
    [false, true].flatMap((current) =>
      [false, true].map((previous) => ({ ...from, current, previous })),
    ),
  );
}

const SELECTIONS = KEYS.flatMap((keys) => QUERIES.map((query) => [keys, query] as const));

describe.each(['kept', 'compacted'])('with a history that is %s', (history) => {
  test.each(some(SELECTIONS, 7))(
    'a watch of %j with %j agrees for every start',
    async (keys, query) => {
      const earlier = await put('b', 4);
      const latest = await change('a', 'c', 'bb');
      if (history === 'compacted') await store.compact();
      const pairs = startsAt([0, earlier, latest, FUTURE]).flatMap((start) => {
        const plain = overProtocol(keys, query, start);
        return READERS.filter(({ hasOnReset }) => start.current === true || !hasOnReset).map(
          (reader) => {
            const own = overClient(keys, { ...query, ...start }, reader);
            return { start, reader, plain, own };
          },
        );
      });
      const all = pairs.flatMap(({ plain, own }) => [plain, own]);
      await eventually('all are open', () => all.every(({ isOpen }) => isOpen));
      await change('b', 'e', 'cc');
      const last = await leaveOnlyB();
      const hasAll = ({ plain, own }: (typeof pairs)[number]): boolean =>
        plain.revision >= last && own.revision >= last;
      await eventually('all have the last revision', () => pairs.every(hasAll));
      for (const { start, reader, plain, own } of pairs) {
        const lines = plain.lines.filter((line) => reader.hasOnReset || line !== RESET);
        expect([start, reader.name, own.lines]).toEqual([start, reader.name, lines]);
      }
    },
  );
});

describe.each(READERS)('a reader of $name that has resumed', (reader) => {
  const selections: readonly (readonly [Keys, Query])[] = [
    [{ prefix: 'w/' }, {}],
    [{ prefix: 'w/' }, { index: 'rank', limit: 5 }],
    [{ key: 'w/b' }, {}],
  ];

  test.each(selections)('loses no delete in a later gap: %j with %j', async (keys, query) => {
    const snapshot = async () => {
      await using watch = kv.watch(keys, { ...query, current: true });
      const { value } = await watch.batches().next();
      return { keys: new Set(value?.events.map(({ key }) => key)), revision: value?.revision ?? 0 };
    };
    const saved = await snapshot();
    const watch = kv.watch(keys, {
      ...query,
      current: true,
      fromRevision: saved.revision,
      ...(reader.hasOnReset && { onReset: () => saved.keys.clear() }),
    });
    const follow = async (): Promise<void> => {
      for await (const { type, key } of reader.eventsOf(watch)) {
        if (type === 'put') saved.keys.add(key);
        else saved.keys.delete(key);
      }
    };
    follow().catch(crash);
    expect(await watch.ready).toBe(saved.revision);
    detour.close();
    const latest = await change('b', 'c', 'bb');
    await store.compact();
    detour.isOpen = true;
    await eventually('the new snapshot', () => watch.revision >= latest);
    expect(saved.keys).toEqual((await snapshot()).keys);
  });
});

test('a watch that resumes keeps its position until it delivers a change', async () => {
  const fromRevision = await put('b', 4);
  await writer.delete('w/a');
  const watch = kv.watch('w/', { current: true, fromRevision, limit: 2 });
  const positions = new Set<number>();
  Watch.onConnection(watch, () => positions.add(watch.revision));
  expect(await watch.next()).toMatchObject({ value: { type: 'delete', key: 'w/a' } });
  expect([...positions]).toEqual([fromRevision]);
});

test('a watch ends without the snapshot if onReset fails', async () => {
  const onReset = () => Promise.reject(new Error('the disk is full'));
  const watch = kv.watch('w/', { current: true, onReset });
  await watch.ready;
  await expect(watch.next()).rejects.toThrow('the disk is full');
  await expect(watch.next()).rejects.toThrow('the disk is full');
  expect(watch.revision).toBe(0);
  expect(() => kv.watch('w/', { onReset })).toThrow('onReset needs the option current');
  expect(() => watch.batches({ current: true } as never)).toThrow('give them to watch()');
});
