/**
 * Keys that clients update, delete, expire and add. Every acknowledged version is recorded, which
 * gives the expected listing at any revision. The load is counted in operations, so it is the same
 * on a busy machine.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { SeededRandom } from '@kvstore/std';

const BATCH = 1_000;
const CHANGES = 40;
/** A session that a gateway left behind may hold new operations back for a minute. */
const ANSWERED_MS_MAX = 120_000;

interface Change {
  readonly revision: number;
  /** 0 if the key was deleted. */
  readonly version: number;
  readonly value: string;
  /** The expiry time in the API's format, which sorts as text. Empty if the key never expires. */
  readonly endsAt: string;
}

/** A time that the test cannot know exactly, bounded by two times that the cluster has reported. */
export interface Moment {
  readonly notBefore: string;
  readonly notAfter: string;
}

export interface Listed {
  readonly revision: number;
  readonly moment: Moment;
  readonly prefix: string;
  readonly delimiter: string;
  readonly entries: readonly ListedEntry[];
  readonly prefixes: readonly string[];
}

export interface ListedEntry {
  readonly key: string;
  readonly version: number;
  readonly mod_revision: number;
  /** Undefined where only keys are listed. */
  readonly value?: string;
}

export class ChangingKeys {
  readonly #api: string;
  readonly #random = new SeededRandom(7);
  readonly #changes = new Map<string, Change[]>();
  /** The keys that exist and never expire. */
  readonly #lasting: string[] = [];
  #asked = 0;

  constructor(gateway: string) {
    this.#api = `${gateway}/api/v1`;
  }

  async fill(count: number): Promise<void> {
    for (let from = 0; from < count; from += BATCH) {
      const entries = Array.from({ length: Math.min(BATCH, count - from) }, (_, i) => {
        const key = `k/${String(from + i).padStart(6, '0')}`;
        return { key: i % 4 === 0 ? key : `${key}/x`, value: `first ${from + i}` };
      });
      const { results } = await this.#post<Results>('batch/put', { entries });
      for (const [i, { version, mod_revision: revision }] of results.entries()) {
        const { key, value } = entries[i] as (typeof entries)[number];
        this.#changed(key, { revision, version: version as number, value, endsAt: '' });
        this.#lasting.push(key);
      }
    }
  }

  /** Changes, removes and adds keys in one revision, and makes one key expire soon. */
  async change(): Promise<void> {
    const taken = Array.from({ length: CHANGES }, () => this.#take());
    const ending = this.#take();
    const operations = taken.map((key, i) =>
      i % 4 === 0
        ? { type: 'DELETE', key }
        : { type: 'PUT', key: i % 4 === 1 ? `${key}+` : key, value: `later ${this.#asked}` },
    );
    const done = await this.#post<Results>('transaction', { operations });
    for (const [i, { version = 0 }] of done.results.entries()) {
      const { key, value = '' } = operations[i] as { key: string; value?: string };
      this.#changed(key, { revision: done.revision, version, value, endsAt: '' });
      if (version > 0) this.#lasting.push(key);
      if (i % 4 === 1) this.#lasting.push(taken[i] as string);
    }
    const put = await this.#put(ending, 'ends', '?ttl=1s');
    this.#changed(ending, { ...put, value: 'ends', endsAt: put.expires_at as string });
  }

  /** The current time on the cluster's clock. */
  async now(): Promise<string> {
    return (await this.#put('clock', '')).updated_at;
  }

  /** Waits until every key with a time to live has expired. */
  async untilEnded(): Promise<void> {
    const ends = [...this.#changes.values()].flat().map(({ endsAt }) => endsAt);
    const last = ends.reduce((a, b) => (a < b ? b : a));
    await eventually('the last key has ended', async () => (await this.now()) > last);
  }

  /** Throws unless the listing has every key of its revision once, in order, as it was then. */
  check(listed: Listed): void {
    const names = new Set([...listed.entries.map(({ key }) => key), ...listed.prefixes]);
    const entries: string[] = [];
    const prefixes = new Set<string>();
    for (const key of [...this.#changes.keys()].toSorted()) {
      const change = this.#changes
        .get(key)
        ?.findLast(({ revision }) => revision <= listed.revision);
      if (!key.startsWith(listed.prefix) || change === undefined || change.version === 0) continue;
      const { revision, version, value, endsAt } = change;
      const isSeen = names.has(commonPrefixOf(key, listed) ?? key);
      if (endsAt !== '' && endsAt <= listed.moment.notBefore) continue;
      if (endsAt !== '' && endsAt <= listed.moment.notAfter && !isSeen) continue;
      const common = commonPrefixOf(key, listed);
      if (common === undefined)
        entries.push(lineOf({ key, version, mod_revision: revision, value }));
      else prefixes.add(common);
    }
    const withValues = listed.entries[0]?.value !== undefined;
    const lines = withValues ? entries : entries.map((line) => line.slice(0, line.indexOf(' = ')));
    expectSame(listed.entries.map(lineOf), lines);
    expectSame(listed.prefixes, [...prefixes]);
  }

  #changed(key: string, change: Change): void {
    const changes = this.#changes.get(key) ?? [];
    this.#changes.set(key, changes);
    changes.push(change);
  }

  /** Takes a random key out of the pool, so that nothing else changes it meanwhile. */
  #take(): string {
    const at = this.#random.below(this.#lasting.length);
    const key = this.#lasting[at] as string;
    const last = this.#lasting.pop() as string;
    if (at < this.#lasting.length) this.#lasting[at] = last;
    return key;
  }

  #put(key: string, body: string, query = ''): Promise<PutAnswer> {
    return this.#decided(`keys/${key}${query}`, { method: 'PUT', body });
  }

  #post<Answer>(path: string, request: object): Promise<Answer> {
    const headers = { 'content-type': 'application/json' };
    return this.#decided(path, { method: 'POST', body: JSON.stringify(request), headers });
  }

  /** Retries under one idempotency key until the outcome is known, because processes are killed meanwhile. */
  async #decided<Answer>(path: string, init: Write): Promise<Answer> {
    const headers = { ...init.headers, 'idempotency-key': `change-${this.#asked++}` };
    for (const until = performance.now() + ANSWERED_MS_MAX; ; await sleep(20)) {
      const answer = await fetch(`${this.#api}/${path}`, { ...init, headers });
      if (answer.ok) return (await answer.json()) as Answer;
      const why = `${path}: ${answer.status} ${await answer.text()}`;
      if (answer.status < 500 && answer.status !== 429) throw new Error(why);
      if (performance.now() > until) throw new Error(why);
    }
  }
}

interface Write {
  readonly method: string;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

interface Results {
  readonly revision: number;
  readonly results: readonly { readonly version?: number; readonly mod_revision: number }[];
}

interface PutAnswer {
  readonly revision: number;
  readonly version: number;
  readonly updated_at: string;
  readonly expires_at?: string;
}

function commonPrefixOf(key: string, { prefix, delimiter }: Listed): string | undefined {
  const at = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
  return at < 0 ? undefined : key.slice(0, at + delimiter.length);
}

function lineOf({ key, version, mod_revision: revision, value }: ListedEntry): string {
  const line = `${key} version ${version} of ${revision}`;
  return value === undefined ? line : `${line} = ${value}`;
}

/** Reports only the first difference, because a full diff would be unreadable. */
function expectSame(found: readonly string[], expected: readonly string[]): void {
  const at = expected.findIndex((line, i) => line !== found[i]);
  const first = at < 0 ? expected.length : at;
  expect(found.slice(first, first + 3)).toEqual(expected.slice(first, first + 3));
  expect(found).toHaveLength(expected.length);
}
