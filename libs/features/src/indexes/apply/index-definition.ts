/**
 * The definition of an index: its id, the syntax of its fields, and its limits. Its encoding is in
 * the state machine's `formats/index-spec.ts`.
 */
import {
  CREATION_INDEX_LEVEL,
  decodeIndexSpec,
  type DefinitionId,
  DEPTH_MAX,
  INDEX_FIELD_TYPES,
  INDEX_OPTIONS_LEVEL,
  INDEXES_LEVEL,
  type IndexField,
  type IndexSpec,
  isKey,
  isNamespace,
  utf8Length,
} from '@kvstore/state-machine';
import { DecodeError } from '@kvstore/std';
import { splitAtWildcards } from './array-elements.ts';

export const INDEX_KIND = 'index';
export const INDEXES_PER_NAMESPACE_MAX = 8;

const FIELDS_MAX = 3;
const PATH_BYTES_MAX = 255;
const OPTIONS = /^(?:each:nocase:|nocase:each:|each:|nocase:)/;
const TAG_NAME = /^[a-z0-9._-]{1,64}$/;

export function indexId(namespace: string, name: string): DefinitionId {
  return { kind: INDEX_KIND, namespace, name };
}

/**
 * Parses a field such as `/mail`, `number:/age`, `tag:team`, `each:nocase:/mails` or
 * `create_revision`. The option `each:` indexes every element of an array, and `nocase:` ignores
 * case. Returns undefined for an unknown type.
 */
export function parseField(text: string): IndexField | undefined {
  const options = OPTIONS.exec(text)?.[0] ?? '';
  const field = parsePlainField(text.slice(options.length));
  if (field === undefined) return undefined;
  return {
    ...field,
    isArray: options.includes('each:'),
    ignoresCase: options.includes('nocase:'),
  };
}

function parsePlainField(text: string): IndexField | undefined {
  if (text.startsWith('/')) return { type: 'string', path: text };
  if (text === 'create_revision') return { type: text, path: '' };
  const type = INDEX_FIELD_TYPES.find((each) => text.startsWith(`${each}:`));
  if (type === undefined || type === 'create_revision') return undefined;
  return { type, path: text.slice(type.length + 1) };
}

export function fieldText({ type, path, isArray, ignoresCase }: IndexField): string {
  const options = `${isArray ? 'each:' : ''}${ignoresCase ? 'nocase:' : ''}`;
  if (type === 'create_revision') return `${options}${type}`;
  return type === 'string' ? `${options}${path}` : `${options}${type}:${path}`;
}

export function hasCreateRevision(fields: readonly IndexField[]): boolean {
  return fields.some(({ type }) => type === 'create_revision');
}

/**
 * The feature level that a definition needs. A malformed definition gets the base level, since
 * every level rejects it.
 */
export function levelOfIndex(body: Uint8Array): number {
  try {
    const { fields } = decodeIndexSpec(body);
    if (hasCreateRevision(fields)) return CREATION_INDEX_LEVEL;
    const hasOptions = fields.some(({ isArray, ignoresCase }) => isArray || ignoresCase);
    return hasOptions ? INDEX_OPTIONS_LEVEL : INDEXES_LEVEL;
  } catch (error) {
    if (error instanceof DecodeError) return INDEXES_LEVEL;
    throw error;
  }
}

/** Returns the rule that the spec violates, or undefined if it is valid. */
export function whyIndexSpecIsInvalid({ prefix, fields, isUnique }: IndexSpec): string | undefined {
  if (prefix.length > 0 && !isKey(prefix)) return 'the prefix of an index has at most 1024 bytes';
  if (fields.length === 0 || fields.length > FIELDS_MAX) {
    return `an index has 1 to ${FIELDS_MAX} fields`;
  }
  if (new Set(fields.map(({ path }) => path)).size < fields.length) {
    return 'an index names each field once';
  }
  if (fields.filter(({ isArray }) => isArray).length > 1) {
    return 'only one field of an index can have each:';
  }
  if (isUnique && hasCreateRevision(fields)) {
    return 'a unique index cannot have create_revision, because keys of different revisions would never conflict: use a second index for uniqueness';
  }
  return fields.map(whyFieldIsInvalid).find((reason) => reason !== undefined);
}

/** Returns the rule that the field violates, or undefined if it is valid. */
function whyFieldIsInvalid({ type, path, isArray, ignoresCase }: IndexField): string | undefined {
  if (type === 'create_revision') {
    const isPlain = path === '' && !isArray && !ignoresCase;
    return isPlain
      ? undefined
      : 'create_revision is written alone, without each:, nocase: or a path';
  }
  // An option written after the type, as in `number:each:/scores`, was parsed as part of the path.
  if (OPTIONS.test(path)) {
    return 'each: and nocase: come before the type, as in each:number:/scores';
  }
  if (ignoresCase && type !== 'string' && type !== 'tag') return 'nocase: is for strings and tags';
  if (isArray && splitAtWildcards(path).length > 2) {
    return 'a field with each: has at most one segment *';
  }
  if (type === 'tag') {
    if (isArray) return 'each: is for JSON arrays, and a tag has one value';
    return TAG_NAME.test(path) ? undefined : 'the name of a tag must match [a-z0-9._-]{1,64}';
  }
  if (!path.startsWith('/') || /~(?![01])/.test(path)) {
    return 'a JSON pointer begins with /, and has ~ only as ~0 (for ~) or ~1 (for /)';
  }
  const fits = utf8Length(path) <= PATH_BYTES_MAX && path.split('/').length <= DEPTH_MAX + 1;
  return fits
    ? undefined
    : `a JSON pointer has at most ${PATH_BYTES_MAX} bytes and ${DEPTH_MAX} levels`;
}

/**
 * Returns the rule that the id or the encoded spec violates, or why the spec cannot be decoded.
 * Returns undefined if both are valid.
 */
export function whyIndexIsInvalid(id: DefinitionId, body: Uint8Array): string | undefined {
  // The name of an index has the same syntax as a namespace.
  if (id.namespace === '' || !isNamespace(id.name)) {
    return 'an index has a namespace, and a name that matches [a-z0-9][a-z0-9._-]{0,62}';
  }
  try {
    return whyIndexSpecIsInvalid(decodeIndexSpec(body));
  } catch (error) {
    if (error instanceof DecodeError) return `the definition of an index: ${error.message}`;
    throw error;
  }
}
