/**
 * A real store and its model: the nodes that serve, what they have acknowledged, and the points of
 * their past.
 *
 * Invariants, checked after each step
 *   1. The store has the keys, users and settings of the model, and each user may read what the model says.
 *   2. The metrics of backups say that all writes are archived, and the files in the destination
 *      agree.
 *   3. The metric of the newest backup is the time of a backup that is in the destination.
 *   4. The ids of leases and the revisions only rise, also across restores and recoveries.
 */
import type { SeededRandom } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { Issued } from './issued.ts';
import {
  breachesOf,
  EMPTY,
  idOf,
  type Point,
  type State,
  type Value,
  withKey,
  withoutLease,
} from './ledger.ts';
import { metric, type Node, type BackupSite } from './site.ts';
import { loginOf, NAMESPACES, type StoreApi } from './store-api.ts';

export const PREFIXES = ['app/', 'secret/'] as const;
const KEYS_PER_PREFIX = 4;
const TERMS = 6;
/** Large enough to be stored in chunks. */
const LARGE_BYTES = 400_000;

export class Life {
  readonly site: BackupSite;
  readonly #random: SeededRandom;
  nodes: readonly Node[];
  /** Whether a node has ever joined this store. */
  hasGrown = false;
  state: State = EMPTY;
  issued = new Issued();
  /** The points that the archive must be able to restore, oldest first. */
  points: readonly Point[] = [];
  /** The folder in the destination that has the backups of this store. */
  source = '';
  /** The revisions of the keys in all fully restored stores. */
  readonly restoredRevisions: Set<number>;
  #writes = 0;

  constructor(site: BackupSite, random: SeededRandom, first: Node, restored = new Set<number>()) {
    this.restoredRevisions = restored;
    this.site = site;
    this.#random = random;
    this.nodes = [first];
  }

  get node(): Node {
    return this.nodes[0] as Node;
  }

  get api(): StoreApi {
    return this.node.api;
  }

  /** The life of a copy of this store. */
  branch(node: Node): Life {
    const copy = new Life(this.site, this.#random, node, this.restoredRevisions);
    copy.state = this.state;
    copy.issued = this.issued.copy();
    // Makes the copy write different values from the original.
    copy.#writes = this.#writes + 1_000_000;
    return copy;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)] as T;
  }

  /** Returns the revision of the last write. */
  async write(count = 1 + this.#random.below(12)): Promise<number> {
    for (let n = 1; n < count; n++) {
      await this.pick([
        () => this.put(),
        () => this.put(),
        () => this.put(this.#someId(), true),
        () => this.delete(),
        () => this.putLeased(),
        () => this.#revoke(),
      ])();
    }
    return this.put(this.#someId('default'));
  }

  /** Returns the revision, or 0 if a rule refuses the put. */
  put(id = this.#someId(), hasTtl = false, term = this.#someTerm()): Promise<number> {
    const number = String(this.#writes++);
    const value = this.#random.below(30) === 0 ? number.padEnd(LARGE_BYTES, '.') : number;
    const tags = { write: number, ...(term !== undefined && { term }) };
    return this.#put(id, { value, tags, hasTtl, lease: undefined });
  }

  async putLeased(id = this.#someId(), granted?: number): Promise<void> {
    const lease = granted ?? (await this.grant(id.split(' ')[0] as string));
    await this.#put(id, { value: `leased ${this.#writes++}`, tags: {}, hasTtl: false, lease });
  }

  async grant(namespace: string): Promise<number> {
    return this.issued.lease(await this.api.grant(namespace));
  }

  async #put(id: string, content: Value): Promise<number> {
    const { value, tags, hasTtl, lease } = content;
    const path = [
      pathOf(id),
      ...Object.entries(tags).map(([name, tag]) => `tag=${name}=${tag}`),
      ...(hasTtl ? ['ttl=1h'] : []),
      ...(lease === undefined ? [] : [`lease=${lease}`]),
    ].join('&');
    const answer = await this.api.send('PUT', path, value);
    const { code, revision } = (await answer.json()) as { code?: string; revision: number };
    const next = withKey(this.state, id, content);
    const breaches = breachesOf(next);
    expect(breaches.length > 0 ? breaches : [undefined]).toContain(code);
    if (code !== undefined) return 0;
    this.state = next;
    return this.issued.revision(revision);
  }

  async putAndExpire(): Promise<void> {
    const id = this.#someId('default');
    await this.api.json('PUT', `${pathOf(id)}&ttl=1s`, 'short-lived');
    const isGone = async () => (await this.api.send('GET', pathOf(id))).status === 404;
    await eventually('it expires', isGone);
    this.state = withKey(this.state, id, undefined);
  }

  /** Ends a step: checks the invariants, and adds a point. */
  async settle(): Promise<void> {
    await this.#untilBackedUp();
    // Check before the next writes, which may overwrite what the step got wrong.
    await expectState(this.api, this.state);
    const revision = await this.write();
    const { state } = this;
    // Log time has millisecond resolution.
    const timeMs = Date.now() + 2;
    await eventually('the time has passed', () => Date.now() > timeMs + 2);
    // A point is then followed by a write, so its revision and its time name one state.
    await this.write(1);
    await this.#expectArchived();
    this.points = [...this.points, { state, revision, timeMs }];
    await expectState(this.api, this.state);
  }

  async #untilBackedUp(): Promise<void> {
    let seen: unknown;
    await eventually(
      () => `the newest backup by the metric is in the place: ${JSON.stringify(seen)}`,
      async () => {
        const seconds = await metric(this.nodes, 'newest_timestamp_seconds');
        const listed = await this.api.backups().catch(() => undefined);
        const [newest] = listed?.backups ?? [];
        seen = { seconds, listed };
        if (newest === undefined || seconds === undefined || listed?.running) return false;
        this.source = this.site.sourceOf(newest.id) ?? '';
        return this.source !== '' && Math.abs(Date.parse(newest.time) / 1_000 - seconds) < 1;
      },
      120_000,
    );
  }

  async #expectArchived(): Promise<void> {
    type Status = { groups: [{ commit_index: number }] };
    const [{ commit_index: committed }] = (await this.api.json<Status>('GET', 'admin/status'))
      .groups;
    let claimed = 0;
    await eventually(`entry ${committed} is archived, by the metrics`, async () => {
      claimed = (await metric(this.nodes, 'archived_index')) ?? 0;
      return claimed >= committed && (await metric(this.nodes, 'archive_lag_entries')) === 0;
    });
    expect(this.site.archivedIndex(this.source)).toBeGreaterThanOrEqual(claimed);
  }

  async delete(id = this.#someId()): Promise<void> {
    const { status } = await this.api.send('DELETE', pathOf(id));
    expect(status).toBe(204);
    this.state = withKey(this.state, id, undefined);
  }

  async #revoke(): Promise<void> {
    const leased = [...this.state.keys].find(([, { lease }]) => lease !== undefined);
    if (leased === undefined) return;
    const [id, { lease = 0 }] = leased;
    await this.api.json('DELETE', `leases/${lease}?namespace=${id.split(' ')[0]}`);
    this.state = withoutLease(this.state, lease);
  }

  #someId(namespace: string = this.pick(NAMESPACES)): string {
    const key = `${this.pick(PREFIXES)}${this.#random.below(KEYS_PER_PREFIX)}`;
    return idOf(namespace, key);
  }

  #someTerm(): string | undefined {
    return this.state.hasIndex ? String(this.#random.below(TERMS)) : undefined;
  }
}

function pathOf(id: string): string {
  const [namespace, key] = id.split(' ');
  return `keys/${key}?namespace=${namespace}`;
}

/** Asserts that the store is in the expected state, and returns the revisions of its keys. */
export async function expectState(api: StoreApi, expected: State): Promise<readonly number[]> {
  const { state, revisions } = await api.read();
  expect(comparable(state)).toEqual(comparable(expected));
  for (const user of expected.users) {
    const allowed = [200, user === 'ann' ? 200 : 403];
    expect([user, await api.as(loginOf(user)).access()]).toEqual([user, allowed]);
  }
  return revisions;
}

/** Shortens large values, which would hide the difference in a failure message. */
function comparable({ keys, ...rest }: State) {
  const short = [...keys].map(([id, each]) => {
    const value = each.value.replace(/[.]+$/, (dots) => ` and ${dots.length} dots`);
    return [id, { ...each, value }] as const;
  });
  return { ...rest, keys: Object.fromEntries(short) };
}
