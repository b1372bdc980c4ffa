/**
 * Feed, hold and delivery together, while gateways die, stall and stop, writes of cursors fail, receivers
 * take parts of batches, and history is compacted as far as the holds allow.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { SinkTable } from '@kvstore/features/feed/apply';
import { MetricRegistry } from '@kvstore/metrics';
import { RefusedError } from '@kvstore/outbound';
import { AnswerBudget } from '@kvstore/service';
import { type Change, putOperation } from '@kvstore/state-machine';
import { assert, crash, decodeUtf8, encodeUtf8, revision } from '@kvstore/std';
import { amount, type Dice, forSeeds } from '@kvstore/testing';
import {
  cursorAfter,
  decodeSink,
  encodeSink,
  restartedFromSnapshot,
  resynced,
  type Sink,
  sinkId,
  type SinkSettings,
} from '../../feed/api/index.ts';
import { SINK_KIND, SINKS_LEVEL } from '../../feed/apply/index.ts';
import { SinkCopy } from '../../../../../clients/typescript/examples/sink-copy.ts';
import { type Destination, ReceiverLossError } from './destinations/destination.ts';
import { Dispatcher } from './dispatcher.ts';
import { type Life, SimulatedStore } from './simulated-store.test-support.ts';

interface Received {
  readonly id: string;
  readonly data: ReturnType<typeof show>;
}

const SINKS = {
  all: { namespace: '', prefix: '', onGap: 'stop' },
  idle: { namespace: 'quiet', prefix: '', onGap: 'stop' },
  copy: { namespace: '', prefix: '', onGap: 'resync' },
  part: { namespace: 'a.b', prefix: 'k1', onGap: 'resync' },
} as const;
type Name = keyof typeof SINKS;
const NAMES = Object.keys(SINKS) as Name[];
const ORIGIN = { namespace: 'a', principal: 'test', idempotencyKey: undefined };
const STEP_MS = 25;
const HOUR_MS = 3_600_000;

function show({ namespace, key, record }: Change) {
  const type: string = record.kind === 'value' ? 'put' : record.cause;
  return { type, namespace, key: decodeUtf8(key), mod_revision: record.modRevision as number };
}

class World {
  readonly store: SimulatedStore;
  /** First deliveries, in order. */
  readonly received = new Map(NAMES.map((name) => [name, new Map<string, Received>()]));
  readonly bugs: unknown[] = [];
  isReceiverDown = false;
  /** The receiver resets the connection of a larger batch. */
  batchEventsMax = Infinity;
  receiverId = 'first';
  readonly #dice: Dice;
  readonly #gateways = new Map<string, { life: Life; dispatcher: Dispatcher }>();

  constructor(dice: Dice) {
    this.#dice = dice;
    this.store = new SimulatedStore(dice);
    this.store.apply({ kind: 'set-retention', ...ORIGIN, ageMs: 120_000, revisions: 0 });
  }

  add(name: Name): void {
    const present = this.store.machine.revision;
    const snapshot = SINKS[name].onGap === 'resync';
    const settings: SinkSettings = {
      ...SINKS[name],
      destination: 'd',
      reader: '',
      snapshot,
      after: '',
    };
    const owner = { principal: 'test' };
    const sink: Sink = { mode: 'active', cursor: cursorAfter(present), settings, owner };
    this.set(name, snapshot ? restartedFromSnapshot(sink, present) : sink);
  }

  get(name: Name): Sink {
    const found = this.store.ask({
      kind: 'definitions',
      prefix: [SINK_KIND, '', name],
      resumeAt: undefined,
    });
    assert(found.kind === 'answered', 'no definitions');
    return decodeSink(found.result.definitions[0]!);
  }

  set(name: Name, sink: Sink): void {
    const change = { kind: 'set', body: encodeSink(sink) } as const;
    this.store.apply({
      kind: 'change-definition',
      ...ORIGIN,
      id: sinkId(name),
      level: SINKS_LEVEL,
      ifVersion: undefined,
      change,
    });
  }

  write(): void {
    const dice = this.#dice;
    const origin = { ...ORIGIN, namespace: dice.pick(['a', 'a.b', 'c']) };
    const keys = [...new Set([0, 0, 0, 0].map(() => `k${dice.below(20)}`))].map(encodeUtf8);
    const ttlMs = dice.oneIn(8) ? 1 + dice.below(5_000) : undefined;
    const content = { value: encodeUtf8('v'), contentType: 'text/plain', tags: [], ttlMs };
    const [key = encodeUtf8('')] = keys;
    const success = keys.map((each) => putOperation(each, content));
    this.store.apply(
      dice.oneIn(12)
        ? { kind: 'delete-range', ...origin, from: key, to: undefined, notAfter: undefined }
        : dice.oneIn(3)
          ? { kind: 'transaction', ...origin, compares: [], success, failure: [] }
          : { kind: 'put', ...origin, key, conditions: [], ...content },
    );
  }

  start(gateway: string, answerBytes = this.#dice.pick([100_000, undefined])): void {
    const { store } = this;
    const life = { isDead: false, stalledUntilMs: 0 };
    const dispatcher = new Dispatcher({
      gateway,
      cluster: 'dev',
      client: store.clientOf(life),
      show,
      timers: store.time,
      clock: { monotonicMs: () => store.time.nowMs, wallMs: () => store.wallMs },
      destinations: new Map([['d', this.#destination(life)]]),
      ownerAuthorsCheckOf: () => () => true,
      ownerAccessCheckOf: () => async () => undefined,
      // The sinks of a gateway with little memory take turns.
      answers: new AnswerBudget(answerBytes),
      metrics: new MetricRegistry(),
      log: {
        event: (_level, _message, fields) =>
          void (fields && 'err' in fields && this.bugs.push(fields)),
      },
    });
    this.#gateways.set(gateway, { life, dispatcher });
  }

  /** Injects a fault into a gateway. If `isFinal`, the gateway does not come back. */
  strike(gateway: string, isFinal = false): void {
    const dice = this.#dice;
    const { life, dispatcher } = this.#gateways.get(gateway)!;
    if (!isFinal && dice.oneIn(2)) {
      life.stalledUntilMs = this.store.time.nowMs + dice.below(12_000);
      return;
    }
    life.isDead = isFinal || dice.oneIn(2);
    dispatcher.stop().catch(crash);
    if (!isFinal) this.start(gateway);
  }

  async pass(ms: number, each?: () => void): Promise<void> {
    for (let left = ms; left > 0; left -= STEP_MS) {
      each?.();
      this.store.time.goTo(this.store.time.nowMs + STEP_MS);
      await turn();
    }
  }

  #destination(life: Life): Destination {
    const dice = this.#dice;
    const open: Destination['open'] = async (sink) => ({
      eventBytesMax: Infinity,
      close: async () => undefined,
      deliver: async (events, _signal, last) => {
        await this.store.travel(life);
        if (this.isReceiverDown) throw new Error('down');
        if (events.length > this.batchEventsMax)
          throw Object.assign(new Error('reset'), { code: 'ECONNRESET' });
        if (events.length > 40) throw new RefusedError('too-large', 'too many');
        const { receiverId } = this;
        if (last && last.receiverId !== receiverId) throw new ReceiverLossError('replaced');
        const isCut = this.store.isFaulty && dice.oneIn(6);
        const received = this.received.get(sink as Name)!;
        for (const { id, json } of events.slice(
          0,
          isCut ? dice.below(events.length + 1) : Infinity,
        )) {
          if (!received.has(id)) received.set(id, JSON.parse(json) as Received);
        }
        await this.store.travel(life);
        if (isCut) throw new Error('cut');
        return { receiverId };
      },
    });
    const inspect = async () => {
      if (this.isReceiverDown) throw new Error('down');
      return { receiverId: this.receiverId };
    };
    return { displayAddress: 'receiver', open, inspect };
  }
}

function expectedOf(history: readonly Change[]): readonly Received[] {
  let n = 0;
  return history.map((change, at) => {
    const { modRevision } = change.record;
    n = history[at - 1]?.record.modRevision === modRevision ? n + 1 : 0;
    const isExpiry = change.record.kind === 'tombstone' && change.record.cause === 'expire';
    const author = isExpiry ? '(expiry)' : ORIGIN.principal;
    const data = { ...show(change), author };
    return { id: `00000000000c1:${modRevision}:${n}`, data };
  });
}

/** The state of a receiver that follows the rules of the manual: the revision of each live key. */
function copyOf(events: Iterable<Received>): Record<string, number> {
  const copy = new SinkCopy();
  for (const event of events) {
    copy.apply(event);
    expect(copy.hasDiverged).toBe(false);
  }
  return Object.fromEntries([...copy.puts].map(([name, { data }]) => [name, data.mod_revision]));
}

/** The revision of each live key in the store, computed from its whole history. */
function liveKeysOf(history: readonly Received[]): Record<string, number> {
  const last = new Map(history.map(({ data }) => [`${data.namespace}/${data.key}`, data]));
  const live = [...last].filter(([, { type }]) => type === 'put');
  return Object.fromEntries(live.map(([name, data]) => [name, data.mod_revision]));
}

async function run(dice: Dice, outlastsHold: boolean): Promise<void> {
  const world = new World(dice);
  const { store, received } = world;
  world.add('all');
  world.add('idle');
  for (let n = 0; n < 30; n++) world.write();
  world.add('copy');
  world.add('part');
  const gateways = ['one', 'two', 'three'];
  for (const gateway of gateways) world.start(gateway);
  const disturb = (): void => {
    if (dice.oneIn(8)) world.write();
    if (dice.oneIn(120)) world.strike(dice.pick(gateways));
    if (dice.oneIn(200)) world.isReceiverDown = !world.isReceiverDown;
    if (dice.oneIn(100)) store.skippedMs += 180_000;
    if (dice.oneIn(200)) {
      const name = dice.pick(NAMES);
      world.set(name, { ...world.get(name), mode: dice.pick(['active', 'paused']) });
    }
    if (dice.oneIn(150)) {
      const name = dice.pick(['copy', 'part'] as const);
      world.set(name, resynced(world.get(name), store.machine.revision, store.wallMs));
    }
    const { cursor } = world.get('all');
    const behind = store.history.findLastIndex(
      ({ record }) => record.modRevision <= cursor.revision,
    );
    assert(
      received.get('all')!.size > behind,
      'the stored cursor has passed an event that was not received',
    );
  };
  await world.pass(20_000, disturb);
  expect(store.machine.table(SinkTable).all.filter(({ hasGap }) => hasGap)).toEqual([]);
  if (outlastsHold) {
    world.isReceiverDown = true;
    for (let n = 0; n < 30; n++) world.write();
    store.skippedMs += 25 * HOUR_MS;
    world.write();
    expect(store.machine.retained.oldest).toBeGreaterThan(world.get('all').cursor.revision);
    await world.pass(10_000, disturb);
  }

  world.strike('one', true);
  world.strike('two', true);
  store.isFaulty = world.isReceiverDown = false;
  for (const name of NAMES) world.set(name, { ...world.get(name), mode: 'active' });
  // Every key with a time to live expires.
  store.skippedMs += 10_000;
  world.write();
  const isSettled = (): boolean =>
    store.machine
      .table(SinkTable)
      .all.every(({ name, revisions, hasGap }) =>
        hasGap
          ? SINKS[name as Name].onGap === 'stop'
          : revisions === 0 && !world.get(name as Name).cursor.snapshot,
      );
  for (let seconds = 0; !isSettled(); seconds++) {
    assert(seconds < 90, `not delivered: ${JSON.stringify(store.machine.table(SinkTable).all)}`);
    // A cursor leaves its snapshot with the next change.
    if (seconds % 10 === 9) world.write();
    await world.pass(1_000);
  }
  world.strike('three', true);

  expect(world.bugs).toEqual([]);
  const expected = expectedOf(store.history);
  const all = [...received.get('all')!.values()].map(({ id, data }) => ({ id, data }));
  const isLost = store.machine
    .table(SinkTable)
    .all.some(({ name, hasGap }) => name === 'all' && hasGap);
  expect(all).toEqual(isLost ? expected.slice(0, all.length) : expected);
  expect(isLost && !outlastsHold).toBe(false);
  expect(received.get('idle')!.size).toBe(0);
  expect(copyOf(received.get('copy')!.values())).toEqual(liveKeysOf(expected));
  const part = expected.filter(({ data }) => data.namespace === 'a.b' && data.key.startsWith('k1'));
  expect(copyOf(received.get('part')!.values())).toEqual(liveKeysOf(part));
  store.skippedMs += 180_000;
  const present = revision(store.machine.revision);
  expect(store.apply({ kind: 'compact', ...ORIGIN, revision: present })).toMatchObject({
    oldest: present,
  });
}

test('within the hold, every receiver gets every change, first deliveries in order', async () => {
  await forSeeds(amount(1, 60), (dice) => run(dice, false));
}, 600_000);

test('beyond the hold, a sink stops without a gap, or its receiver gets the present keys', async () => {
  await forSeeds(amount(1, 60), (dice) => run(dice, true));
}, 600_000);

test('slow receivers get their backlogs from a gateway without memory for failing sinks', () =>
  forSeeds(1, async (dice) => {
    const world = new World(dice);
    world.store.isFaulty = false;
    world.batchEventsMax = 20;
    world.add('all');
    for (let n = 0; n < 300; n++) world.write();
    world.add('copy');
    const changeCount = world.store.history.length;
    world.start('one', 100_000);
    await world.pass(120_000);
    world.strike('one', true);
    expect(world.received.get('all')!.size).toBeGreaterThanOrEqual(changeCount);
  }));

test('an emptied receiver is a gap, also for the next gateway', () =>
  forSeeds(amount(1, 30), async (dice) => {
    const world = new World(dice);
    const { store, received } = world;
    const writeSometimes = (): void => void (dice.oneIn(20) && world.write());
    store.isFaulty = false;
    world.add('all');
    world.add('copy');
    world.start('one');
    await world.pass(10_000, writeSometimes);
    world.strike('one', true);
    world.receiverId = 'second';
    for (const events of received.values()) events.clear();
    store.isFaulty = true;
    world.start('two');
    await world.pass(10_000, writeSometimes);
    store.isFaulty = false;
    store.skippedMs += 10_000;
    world.write();
    await world.pass(30_000);
    world.strike('two', true);

    expect(store.machine.table(SinkTable).namesWithReceiverLoss).toEqual(['all']);
    expect(received.get('all')!.size).toBe(0);
    expect(copyOf(received.get('copy')!.values())).toEqual(liveKeysOf(expectedOf(store.history)));
  }));

test('an idle sink without a receipt takes one when its receiver is up, and then notices a loss', () =>
  forSeeds(1, async (dice) => {
    const world = new World(dice);
    world.store.isFaulty = false;
    world.isReceiverDown = true;
    world.add('all');
    world.start('one');
    await world.pass(5_000);
    expect(world.get('all').problem).toBeUndefined();
    world.isReceiverDown = false;
    await world.pass(35_000);
    expect(world.get('all').receipt).toEqual({ address: 'receiver', receiverId: 'first' });

    world.receiverId = 'second';
    while (world.store.history.length === 0) world.write();
    await world.pass(5_000);
    world.strike('one', true);
    expect(world.get('all').receiverLoss).toContain('replaced');
  }));
