/**
 * A seeded model of live queries. Random queries are watched in every protocol and with `kv.watch` while random writes run.
 * At every revision, each view must have the keys, versions and order that the query has at that revision.
 */
import { isDeepStrictEqual } from 'node:util';
import type { KvClient, Watch } from '@kvstore/client';
import { type Dice, eventually } from '@kvstore/testing';
import { type Message, type Ports, type Protocol, WATCHERS } from './watchers.ts';

const WORDS = ['öl', 'ÖL', 'ann', 'Ann', 'anna', 'я'];
const NUMBERS = [-2, 0, 1.5, 10];
const FOLDERS = ['c/a/', 'c/ab/', 'c/b/', 'other/'];
const INDEXES = {
  owner: ['/owner', 'number:/rank'],
  labels: ['each:nocase:/labels'],
  ranked: ['number:/rank', 'each:/labels'],
  recent: ['/owner', 'create_revision'],
};
const PROTOCOLS = Object.keys(WATCHERS) as readonly Protocol[];
const WINDOWS = [{}, { reverse: true }, { limit: 2 }, { limit: 3, reverse: true }, { limit: 1 }];
const WAIT_MS = 60_000;

interface Query {
  readonly prefix: string;
  /** Undefined for a query of all keys with the prefix. */
  readonly live: Match | undefined;
  readonly window: { readonly limit?: number; readonly reverse?: boolean };
}

interface Match {
  readonly index: string;
  readonly eq: readonly string[];
  readonly from?: string;
  readonly to?: string;
}

export class LiveQueryModel {
  readonly viewers: Viewer[] = [];
  readonly #clientViews: { readonly view: View; readonly watch: Watch }[] = [];
  readonly #kv: KvClient;
  readonly #dice: Dice;

  constructor(kv: KvClient, dice: Dice) {
    this.#kv = kv;
    this.#dice = dice;
  }

  async start(queries: number, gateways: () => readonly Ports[]): Promise<void> {
    await this.write(10);
    for (const [name, fields] of Object.entries(INDEXES))
      await this.#kv.addIndex(name, { prefix: 'c/', fields });
    for (let n = 0; n < queries; n++) {
      // Some queries come twice, so that their watches share a window.
      const query = this.viewers.at(n % 3 === 2 ? -1 : n)?.view.query ?? this.#query(n);
      this.viewers.push(new Viewer(query, PROTOCOLS[n % PROTOCOLS.length] as Protocol, gateways));
      if (n % 3 === 0) this.#watchWithClient(query);
    }
    await this.check();
  }

  /** Makes `count` random writes, and occasionally disconnects or reconnects a viewer. */
  async write(count: number): Promise<void> {
    const dice = this.#dice;
    for (let n = 0; n < count; n++) {
      const keys = new Set([this.#key(), ...dice.list(4, () => this.#key())]);
      if (dice.oneIn(25)) await this.#kv.call('DeleteRange', { prefix: dice.pick(FOLDERS) });
      else if (dice.oneIn(5)) await this.#kv.put(this.#key(), this.#card(), { ttl: '1s' });
      else if (dice.oneIn(4))
        await Promise.all(Array.from(keys, (key) => this.#kv.put(key, this.#card())));
      else await this.#transact(keys);
      if (this.viewers.length === 0 || !dice.oneIn(3)) continue;
      const viewer = dice.pick(this.viewers);
      if (dice.oneIn(2)) viewer.disconnect();
      else viewer.connect();
    }
  }

  /** Connects all viewers, and compares the revisions since the last check that history still has. */
  async check(): Promise<void> {
    for (const viewer of this.viewers) viewer.connect();
    const views = [...this.viewers, ...this.#clientViews].map(({ view }) => view);
    const marks = this.#kv.atomic();
    for (const [n, { view }] of this.viewers.entries())
      marks.put(`${view.query.prefix || 'c/'}mark${n}`, matchingCard(view.query));
    const { revision } = await marks.commit();
    for (const view of views) {
      // A mark may be outside a window, which then shows the right keys without a new message.
      const isWindow = view.query.window.limit !== undefined;
      const result = isWindow ? await resultOf(this.#kv, view.query, revision) : undefined;
      await eventually(
        () => `${view.name} has revision ${revision}`,
        () => view.revision >= revision || view.shows(result) || view.error !== undefined,
        WAIT_MS,
      );
    }
    const { oldest = 0 } = await this.#kv.call('Retention', {});
    await Promise.all(views.map((view) => view.compare(this.#kv, oldest)));
  }

  /** Counts the events of a kind that the viewers have received, to show that a run has covered it. */
  count(kind: string): number {
    return this.viewers.flatMap(({ view }) => view.kinds).filter((each) => each === kind).length;
  }

  close(): void {
    for (const viewer of this.viewers) viewer.disconnect();
    for (const { watch } of this.#clientViews) watch.close();
  }

  async #transact(keys: ReadonlySet<string>): Promise<void> {
    const atomic = this.#kv.atomic();
    for (const key of keys) {
      if (this.#dice.oneIn(5)) atomic.delete(key);
      else atomic.put(key, this.#card());
    }
    await atomic.commit();
  }

  #watchWithClient(query: Query): void {
    const view = new View('kv.watch', query);
    const { eq = [], ...live } = query.live ?? {};
    const watch = this.#kv.watch(query.prefix, {
      ...live,
      // The client refuses an empty array.
      ...(eq.length > 0 && { eq }),
      ...query.window,
      current: true,
    });
    const follow = async (): Promise<void> => {
      for await (const { revision, events } of watch.batches()) {
        for (const event of events)
          view.apply(event.type === 'put' ? { ...event, version: event.entry.version } : event);
        view.reach(revision, false);
      }
    };
    follow().catch((error: unknown) => (view.error = String(error)));
    this.#clientViews.push({ view, watch });
  }

  #key(): string {
    return `${this.#dice.pick(FOLDERS)}${this.#dice.below(6)}`;
  }

  #card(): object {
    const dice = this.#dice;
    return {
      owner: dice.oneIn(8) ? null : dice.pick(WORDS),
      rank: dice.pick(NUMBERS),
      labels: dice.list(4, () => dice.pick(WORDS)),
      // Large values have reverse rows, fill pages, and make messages wait for memory.
      padding: ' '.repeat(dice.oneIn(8) ? 40_000 : 0),
    };
  }

  #query(n: number): Query {
    const dice = this.#dice;
    const window = WINDOWS[n % WINDOWS.length] ?? {};
    if (n > 0 && dice.oneIn(3))
      return { prefix: dice.pick(['c/', 'c/a']), live: undefined, window };
    const [index, fields] = dice.pick(Object.entries(INDEXES));
    if (index === 'recent') {
      // The keys that mark a check are created after this revision.
      const bounds = dice.pick([{}, { from: '5' }]);
      return { prefix: '', live: { index, eq: [dice.pick(WORDS)], ...bounds }, window };
    }
    const eq = fields
      .slice(0, dice.below(fields.length + 1))
      .map((field) => String(dice.pick<unknown>(isNumeric(field) ? NUMBERS : WORDS)));
    const next = fields[eq.length];
    const [from, to] = isNumeric(next ?? '') ? ['0', '1e1'] : ['anna', 'я'];
    const bounds = next === undefined ? {} : dice.pick([{}, { from }, { to }, { from, to }]);
    return { prefix: dice.pick(['', '', 'c/a', 'c/a/']), live: { index, eq, ...bounds }, window };
  }
}

function isNumeric(field: string): boolean {
  return field.startsWith('number:');
}

/** The defaults lie within all bounds that queries have. */
function matchingCard({ live }: Query): object {
  const { index, eq = [] } = live ?? {};
  const [word = 'anna', rank = 0] = index === 'ranked' ? [eq[1], eq[0]] : eq;
  return { owner: word, labels: [word], rank: Number(rank) };
}

/** A watch in one protocol, which resumes at the next gateway. */
class Viewer {
  readonly view: View;
  readonly #protocol: Protocol;
  readonly #gateways: () => readonly Ports[];
  #position = 0;
  #attempts = 0;
  #disconnect: (() => void) | undefined;
  #retry: NodeJS.Timeout | undefined;

  constructor(query: Query, protocol: Protocol, gateways: () => readonly Ports[]) {
    this.view = new View(protocol, query);
    this.#protocol = protocol;
    this.#gateways = gateways;
  }

  connect(): void {
    if (this.#disconnect !== undefined) return;
    const { prefix, live, window } = this.view.query;
    const gateways = this.#gateways();
    const gateway = gateways[this.#attempts++ % gateways.length] as Ports;
    const request = { prefix, current: true, from: this.#position, live: { ...live }, ...window };
    const end = (why = ''): void => {
      if (this.#disconnect !== disconnect) return;
      if (/INTERNAL|INVALID|CONDITION|COMPACTED/.test(why)) this.view.error = why;
      this.disconnect();
      this.#retry = setTimeout(() => this.connect(), 100);
    };
    const message = (received: Message): void => {
      if (this.#disconnect === disconnect) this.#take(received);
    };
    const disconnect = WATCHERS[this.#protocol]({ gateway }, request, {
      message,
      end,
      closed: end,
    });
    this.#disconnect = disconnect;
  }

  disconnect(): void {
    const disconnect = this.#disconnect;
    this.#disconnect = undefined;
    clearTimeout(this.#retry);
    disconnect?.();
  }

  #take({ revision, events = [], snapshot }: Message): void {
    const { view } = this;
    if (!snapshot && events.length > 0 && revision <= this.#position)
      view.error = `revision ${revision} came again`;
    this.#position = revision;
    if (snapshot?.first) view.clear();
    for (const event of events) view.apply(event);
    if (revision > 0) view.reach(revision, !snapshot);
  }
}

type Event = NonNullable<Message['events']>[number];

async function resultOf(kv: KvClient, { prefix, live, window }: Query, revision: number) {
  const { limit = Infinity, reverse = false } = window;
  const request = { prefix, revision, reverse, keys_only: true, limit: 1_000 };
  const { index: name = '', ...match } = live ?? {};
  const { entries = [] } = await (live === undefined
    ? kv.call('List', request)
    : kv.call('IndexQuery', { name, ...match, ...request }));
  return entries.slice(0, limit).map(({ key, version }) => `${key}@${version}`);
}

class View {
  readonly name: string;
  readonly query: Query;
  readonly kinds: string[] = [];
  revision = 0;
  error: string | undefined;
  readonly #puts = new Map<string, Event>();
  #shown: readonly string[] = [];
  /** The states that have not been compared yet, by revision. */
  readonly #states = new Map<number, readonly string[]>();

  constructor(protocol: string, query: Query) {
    this.name = `${protocol} ${JSON.stringify(query)}`;
    this.query = query;
  }

  shows(result: readonly string[] | undefined): boolean {
    return this.revision > 0 && isDeepStrictEqual(this.#shown, result);
  }

  clear(): void {
    this.kinds.push('snapshot');
    this.#puts.clear();
  }

  apply(event: Event): void {
    const type = event.type.toLowerCase();
    this.kinds.push(event.left ? 'left' : type);
    if (type === 'put') this.#puts.set(event.key, event);
    else if (!this.#puts.delete(event.key))
      this.error = `${event.key} was removed, but was not in the result`;
  }

  /** If `isContinuous`, the view claims that the skipped revisions changed nothing. */
  reach(revision: number, isContinuous: boolean): void {
    if (isContinuous) {
      // A restore skips many revisions.
      const first = Math.max(this.revision + 1, revision - 200);
      for (let at = first; at < revision; at++) this.#states.set(at, this.#shown);
    }
    this.#shown = [...this.#puts.values()]
      .toSorted((a, b) => (`${a.order} ${a.key}` < `${b.order} ${b.key}` ? -1 : 1))
      .map(({ key, version }) => `${key}@${version}`);
    if (revision > this.revision) this.#states.set(revision, this.#shown);
    this.revision = revision;
  }

  async compare(kv: KvClient, oldest: number): Promise<void> {
    expect([this.name, this.error]).toEqual([this.name, undefined]);
    for (const [revision, shown] of this.#states) {
      this.#states.delete(revision);
      if (revision < oldest) continue;
      const found = await resultOf(kv, this.query, revision);
      expect([this.name, revision, shown]).toEqual([this.name, revision, found]);
    }
  }
}
