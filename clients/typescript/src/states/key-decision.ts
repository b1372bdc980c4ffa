/**
 * Decides what happens to one key when a wanted state, such as an earlier one, replaces the present.
 *
 * Invariants
 *   1. A key that has a lease in either state is left alone, because a running program owns it.
 *   2. A live key that both states have is never deleted. It gets the later of the two expiries, and
 *      no expiry is the latest. Only the key of a job is exempt.
 *   3. A key whose expiry has passed does not come back.
 *   4. Once a decision is carried out, the same wanted state changes nothing more.
 */

/** A key, apart from its value, versions and times. An `Entry` of the client is one. */
export interface KeyState {
  readonly contentType: string;
  readonly contentEncoding?: string | undefined;
  /** If a wanted state has none, the key keeps the tags that it has. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
  readonly expiresAt?: Date | undefined;
  readonly lease?: number | undefined;
}

export type Attribute = 'value' | 'type' | 'compression' | 'tags' | 'expiry' | 'lease';

export interface Circumstances {
  /** The time by the store's clock. */
  readonly nowMs: number;
  /** Whether both states have the same value. The caller finds out, as a large one must be read. */
  readonly isSameValue: boolean;
  /** Whether a key that the wanted state lacks is deleted. */
  readonly prunes: boolean;
  /** Whether the key belongs to a job. Its expiry then says that the job is done, and is copied exactly. */
  readonly isJob?: boolean;
}

export type Decision =
  | { readonly action: 'keep'; readonly reason: 'equal' | 'leased' | 'expired' | 'extra' }
  | { readonly action: 'delete' }
  | {
      /** The key gets the wanted value, type and compression, and no lease. */
      readonly action: 'put';
      readonly tags: Readonly<Record<string, string>>;
      readonly expiresAt: Date | undefined;
    };

/** A state is undefined if it lacks the key. */
export function decideKey(
  wanted: KeyState | undefined,
  present: KeyState | undefined,
  { nowMs, isSameValue, prunes, isJob = false }: Circumstances,
): Decision {
  if ((wanted?.lease ?? present?.lease) !== undefined) return { action: 'keep', reason: 'leased' };
  if (wanted === undefined)
    return present && prunes ? { action: 'delete' } : { action: 'keep', reason: 'extra' };
  const outlivesWanted = present !== undefined && !isJob && endMs(present) >= endMs(wanted);
  const { expiresAt } = outlivesWanted ? present : wanted;
  if (endMs({ expiresAt }) <= nowMs)
    return present && isJob && prunes
      ? { action: 'delete' }
      : { action: 'keep', reason: 'expired' };
  const { contentType, contentEncoding, tags = present?.tags ?? {} } = wanted;
  const next = { contentType, contentEncoding, tags, expiresAt };
  if (present && differingAttributes(present, next, isSameValue).length === 0)
    return { action: 'keep', reason: 'equal' };
  return { action: 'put', tags, expiresAt };
}

export function differingAttributes(
  one: KeyState,
  other: KeyState,
  isSameValue: boolean,
): Attribute[] {
  const differing: Attribute[] = [];
  if (!isSameValue) differing.push('value');
  if (one.contentType !== other.contentType) differing.push('type');
  if (one.contentEncoding !== other.contentEncoding) differing.push('compression');
  if (!haveSameTags(one, other)) differing.push('tags');
  if (endMs(one) !== endMs(other)) differing.push('expiry');
  if (one.lease !== other.lease) differing.push('lease');
  return differing;
}

function endMs({ expiresAt }: Pick<KeyState, 'expiresAt'>): number {
  return expiresAt?.getTime() ?? Infinity;
}

function haveSameTags({ tags: one = {} }: KeyState, { tags: other = {} }: KeyState): boolean {
  const names = Object.keys(one);
  return (
    names.length === Object.keys(other).length && names.every((name) => one[name] === other[name])
  );
}
