/**
 * Conditional requests (RFC 9110, 13). An entity tag is a mod revision in quotes. The key's version
 * cannot serve as the tag, because it restarts when a key is deleted and created again.
 *
 * Proxies that compress an answer change its tag: nginx turns `"12"` into `W/"12"`, Apache into
 * `"12-gzip"`, others into `"12--gzip"` or `"12;gzip"`. `If-None-Match` compares weakly and accepts
 * all of them as 12. `If-Match` compares strongly, so only `"12"` can match.
 *
 * A tag that is not a revision can never match. Writes refuse such a tag: in `If-None-Match` it
 * would silently make the write unconditional. Reads ignore the tag, because a cache may have kept
 * it from another server.
 */
import { type Failure, failure, FailureException, refuse } from '@kvstore/contract';
import type { Condition } from '@kvstore/state-machine';
import { revision, type Revision } from '@kvstore/std';
import type { KeyFields } from './keys/key-exchange.ts';

export interface EntityTag {
  readonly revision: Revision;
  /** Whether the tag is exactly as this API issued it, and so stands for the stored bytes. */
  readonly strong: boolean;
}

export type EntityTags = '*' | readonly EntityTag[];

const NO_CONDITIONS: readonly Condition[] = [];
/** An optional `W/`, a revision, and an optional coding suffix added by a proxy. */
const ENTITY_TAG = /^(W\/)?"([1-9]\d{0,15})((?:--?|;)[a-z]{2,10})?"$/;
/** Matches an entity tag of any server (RFC 9110, 8.8.3), which may contain a comma. */
const ANY_TAG = /(?:W\/)?"[!#-~\u0080-\u00ff]*"/g;
const TAG_LIST = new RegExp(`^${ANY_TAG.source}(?:[ \\t]*,[ \\t]*${ANY_TAG.source})*$`);

export function entityTag(modRevision: Revision): string {
  return `"${modRevision}"`;
}

/** `onForeignTag` says what to do with a well-formed tag that this API never issues. */
function parseEntityTags(
  header: string | undefined,
  name: string,
  onForeignTag: 'refuse' | 'skip' = 'refuse',
): EntityTags | undefined {
  if (header === undefined) return undefined;
  if (header.trim() === '*') return '*';
  if (!TAG_LIST.test(header)) return refuseTags(name);
  return (header.match(ANY_TAG) ?? []).flatMap((text) => {
    const [, weak, digits, coding] = ENTITY_TAG.exec(text) ?? [];
    const value = Number(digits);
    // `value` is NaN if the tag does not have this API's form.
    if (!Number.isSafeInteger(value)) return onForeignTag === 'skip' ? [] : refuseTags(name);
    return { revision: revision(value), strong: weak === undefined && coding === undefined };
  });
}

function refuseTags(name: string): never {
  const expected = 'must be "*" or a list of entity tags returned by this API, e.g. "12"';
  refuse(`${name} ${expected}.`);
}

/**
 * The conditions of a PUT or DELETE, from its headers and `?if_version=`. All must hold. Version 0
 * means that the key does not exist.
 */
export function parseWriteConditions(
  fields: KeyFields,
  ifVersion: number | undefined,
): readonly Condition[] {
  refuseDates(fields);
  const match = parseEntityTags(fields.field('if-match'), 'If-Match');
  const noneMatch = parseEntityTags(fields.field('if-none-match'), 'If-None-Match');
  if (match === undefined && noneMatch === undefined && ifVersion === undefined)
    return NO_CONDITIONS;
  const conditions: Condition[] = [];
  if (match === '*') conditions.push({ kind: 'exists' });
  else if (match !== undefined) {
    conditions.push({ kind: 'mod-revision-in', revisions: revisionsOf(match.filter(isStrong)) });
  }
  if (noneMatch === '*') conditions.push({ kind: 'absent' });
  else if (noneMatch !== undefined) {
    conditions.push({ kind: 'mod-revision-not-in', revisions: revisionsOf(noneMatch) });
  }
  if (ifVersion === 0) conditions.push({ kind: 'absent' });
  else if (ifVersion !== undefined) conditions.push({ kind: 'version-is', version: ifVersion });
  return conditions;
}

export interface ReadConditions {
  readonly match: EntityTags | undefined;
  readonly noneMatch: EntityTags | undefined;
}

const UNCONDITIONAL: ReadConditions = { match: undefined, noneMatch: undefined };

/** The conditions of a read request, from its headers. */
export function parseReadConditions(fields: KeyFields): ReadConditions {
  const match = fields.field('if-match');
  const noneMatch = fields.field('if-none-match');
  if (match === undefined && noneMatch === undefined) return UNCONDITIONAL;
  return {
    match: parseEntityTags(match, 'If-Match', 'skip'),
    noneMatch: parseEntityTags(noneMatch, 'If-None-Match', 'skip'),
  };
}

/** Evaluates the conditions for an existing key, in the order of RFC 9110, 13.2.2. */
export function evaluateRead(
  conditions: ReadConditions,
  modRevision: Revision,
): 'send' | 'not-modified' | 'failed' {
  const { match, noneMatch } = conditions;
  if (match !== undefined && !matches(match, modRevision, isStrong)) return 'failed';
  return noneMatch !== undefined && matches(noneMatch, modRevision) ? 'not-modified' : 'send';
}

/**
 * Adds a hint to the failure if `If-Match` has a weak tag, which can never match. The hint names
 * the tag to send instead.
 */
export function withWeakTagHint(fields: KeyFields, conditionFailure: Failure): Failure {
  const tags = parseEntityTags(fields.field('if-match'), 'If-Match', 'skip');
  if (tags === undefined || tags === '*') return conditionFailure;
  const tag = tags.find((each) => !each.strong);
  if (tag === undefined) return conditionFailure;
  const strongTag = entityTag(tag.revision);
  const reason =
    'A weak tag, or one that a proxy gave to a compressed answer, never matches in If-Match: ' +
    `send ${strongTag} for revision ${tag.revision}.`;
  return { ...conditionFailure, detail: `${conditionFailure.detail} ${reason}` };
}

/**
 * Returns the key's current entity tag from a failed condition, for a retry. A mod revision of 0
 * means that the key does not exist.
 */
export function currentEntityTag({ extra }: Failure): string | undefined {
  const modRevision = extra?.['mod_revision'];
  if (typeof modRevision !== 'number' || modRevision === 0) return undefined;
  return entityTag(revision(modRevision));
}

/**
 * Refuses conditional headers on a write of many keys. An entity tag describes only one key, and
 * ignoring the header would make the write unconditional.
 */
export function refuseConditions(fields: KeyFields): void {
  for (const name of ['if-match', 'if-none-match', 'if-unmodified-since'] as const) {
    if (fields.field(name) === undefined) continue;
    refuse(`This route does not accept ${name}: conditional headers apply only to a single key.`);
  }
}

function matches(
  tags: EntityTags,
  modRevision: Revision,
  isEligible: (tag: EntityTag) => boolean = () => true,
): boolean {
  return tags === '*' || tags.some((tag) => tag.revision === modRevision && isEligible(tag));
}

function isStrong(tag: EntityTag): boolean {
  return tag.strong;
}

function revisionsOf(tags: readonly EntityTag[]): readonly Revision[] {
  return tags.map((tag) => tag.revision);
}

/**
 * Refuses dates. They have a resolution of one second, so a write with such a condition could lose
 * updates.
 */
function refuseDates(fields: KeyFields): void {
  if (fields.field('if-unmodified-since') === undefined) return;
  throw new FailureException(
    failure('INVALID_ARGUMENT', 'If-Unmodified-Since is not supported: use If-Match.'),
  );
}
