/**
 * Two states of a folder, whose keys differ in one attribute each, and the state that a return to the
 * first must give. Some expiries pass in between, and others are extended, shortened or removed.
 */
import type { Entry, KvClient } from '@kvstore/client';
import type { Dice } from '@kvstore/testing';

export const SHORT_SECONDS = 3;
const HOUR_SECONDS = 3_600;
const NAMES = Array.from({ length: 16 }, (_, n) => `key-${n}`);
const CHOICES = {
  value: ['1', '2', '10'],
  contentType: ['application/json', 'text/plain'],
  contentEncoding: [undefined, 'gzip'],
  tags: [{}, { team: 'a' }, { team: 'b' }, { team: 'a', stage: 'b' }],
  ttlSeconds: [undefined, SHORT_SECONDS, HOUR_SECONDS, 2 * HOUR_SECONDS],
  hasLease: [false, true],
} as const;

type Attribute = keyof typeof CHOICES;
type Drawn = { readonly [Name in Attribute]: (typeof CHOICES)[Name][number] };
type State = ReadonlyMap<string, Drawn>;

const ATTRIBUTES = Object.keys(CHOICES) as Attribute[];

export interface TwoStates {
  /** The revision of the earlier state. */
  readonly revision: number;
  /** What `readState` must return after going back, once the short expiries have passed. */
  readonly expected: State;
}

/** Gives all folders the same two states in turn. */
export async function writeTwoStates(
  kv: KvClient,
  dice: Dice,
  folders: readonly string[],
  lease: number,
): Promise<TwoStates> {
  const earlier = drawState(dice, () => drawKey(dice));
  const changed = drawState(dice, (name) => withOneChange(dice, earlier.get(name)));
  const revision = await writeState(kv, folders, earlier, lease);
  await writeState(kv, folders, changed, lease);
  return { revision, expected: expectedState(earlier, changed) };
}

/** The rule of the manual, written out slowly. */
function expectedState(earlier: State, changed: State): State {
  const isLive = (key: Drawn | undefined) => key !== undefined && key.ttlSeconds !== SHORT_SECONDS;
  const expected = new Map<string, Drawn>();
  for (const name of NAMES) {
    const then = earlier.get(name);
    const now = isLive(changed.get(name)) ? changed.get(name) : undefined;
    if (then?.hasLease || now?.hasLease) {
      if (now) expected.set(name, now);
    } else if (then && now) {
      const ttlSeconds =
        then.ttlSeconds && now.ttlSeconds && Math.max(then.ttlSeconds, now.ttlSeconds);
      expected.set(name, { ...then, ttlSeconds });
    } else if (then && isLive(then)) expected.set(name, then);
  }
  return expected;
}

function drawState(dice: Dice, draw: (name: string) => Drawn): State {
  return new Map(NAMES.filter(() => !dice.oneIn(6)).map((name) => [name, draw(name)]));
}

function drawKey(dice: Dice): Drawn {
  const entries = ATTRIBUTES.map((name) => [name, dice.pick<unknown>(CHOICES[name])]);
  return valid({ ...(Object.fromEntries(entries) as Drawn), hasLease: dice.oneIn(6) });
}

function withOneChange(dice: Dice, key = drawKey(dice)): Drawn {
  const name = dice.pick([...ATTRIBUTES, 'ttlSeconds'] as const);
  return valid({ ...key, [name]: dice.pick<unknown>(CHOICES[name]) });
}

/** A key has a lease or a time to live, but not both. */
function valid(key: Drawn): Drawn {
  return key.hasLease ? { ...key, ttlSeconds: undefined } : key;
}

/** Returns the revision. */
async function writeState(kv: KvClient, folders: readonly string[], state: State, lease: number) {
  const operations = folders.flatMap((folder) =>
    NAMES.map((name) => {
      const [key, drawn] = [folder + name, state.get(name)];
      if (drawn === undefined) return { type: 'delete', key } as const;
      return {
        type: 'put',
        key,
        value: drawn.value,
        content_type: drawn.contentType,
        tags: drawn.tags,
        ...(drawn.contentEncoding && { content_encoding: drawn.contentEncoding }),
        ...(drawn.ttlSeconds && { ttl_seconds: drawn.ttlSeconds }),
        ...(drawn.hasLease && { lease }),
      } as const;
    }),
  );
  return (await kv.call('Transaction', { success: operations })).revision ?? 0;
}

/** `startMs` is about the store's time when the states were written. */
export async function readState(kv: KvClient, prefix: string, startMs: number) {
  const hoursUntil = (time: Date) => Math.round((time.getTime() - startMs) / 1_000 / HOUR_SECONDS);
  const attributesOf = (entry: Entry) => ({
    value: Buffer.from(entry.bytes()).toString(),
    contentType: entry.contentType,
    contentEncoding: entry.contentEncoding,
    tags: entry.tags,
    ttlSeconds: entry.expiresAt && hoursUntil(entry.expiresAt) * HOUR_SECONDS,
    hasLease: entry.lease !== undefined,
  });
  const entries = await Array.fromAsync(kv.list(prefix));
  return new Map(entries.map((entry) => [entry.key.slice(prefix.length), attributesOf(entry)]));
}
