/** Classifies each schema keyword as enforced, an annotation, ignored with a warning, or refused. */
import { editDistance } from '@kvstore/std';
import { type JsonObject, quoted } from '../json.ts';
import { FORMATS } from '../keywords/formats.ts';
import type { Draft } from './drafts.ts';
import { APPLICATORS, LOWER_BOUNDS, UPPER_BOUNDS } from './normal-form.ts';

export type Treatment =
  | { readonly kind: 'enforced' | 'annotation' }
  | { readonly kind: 'ignored'; readonly what: string }
  | { readonly kind: 'refused'; readonly what: string; readonly remedy: string };

const ENFORCED = [
  ...APPLICATORS,
  ...LOWER_BOUNDS,
  ...UPPER_BOUNDS,
  '$ref',
  '$dynamicRef',
  'type',
  'nullable',
  'enum',
  'const',
  'multipleOf',
  'pattern',
  'format',
  'required',
  'dependentRequired',
  'dependencies',
  'additionalItems',
  'uniqueItems',
  'minContains',
  'maxContains',
];
const ANNOTATIONS = new Set([
  '$schema',
  '$id',
  '$anchor',
  '$dynamicAnchor',
  '$vocabulary',
  '$comment',
  '$defs',
  'definitions',
  'title',
  'description',
  'default',
  'examples',
  'deprecated',
  'readOnly',
  'writeOnly',
]);
const AFTER_DRAFT_7 = /^(\$dynamicRef|prefixItems|dependent|unevaluated|m(in|ax)Contains)/;
/** Keywords that have no effect without another one. */
const REQUIRED_SIBLING_BY_KEYWORD = new Map([
  ['then', 'if'],
  ['else', 'if'],
  ['minContains', 'contains'],
  ['maxContains', 'contains'],
  ['nullable', 'type'],
]);
const UNSUPPORTED = new Map([
  ['$recursiveRef', 'use $ref or $dynamicRef'],
  ['$async', 'remove it'],
]);

export function treatmentOf(keyword: string, schema: JsonObject, draft: Draft): Treatment {
  if (ANNOTATIONS.has(keyword)) return { kind: 'annotation' };
  if (!ENFORCED.includes(keyword)) return treatmentOfUnknown(keyword);
  if (draft === '7' && AFTER_DRAFT_7.test(keyword)) {
    return {
      kind: 'refused',
      what: keyword,
      remedy: 'draft 7 does not support it, so set $schema to 2020-12',
    };
  }
  const needed = REQUIRED_SIBLING_BY_KEYWORD.get(keyword);
  if (needed !== undefined && !(needed in schema))
    return { kind: 'ignored', what: `${keyword} without ${needed}` };
  const { items, format } = schema;
  if (keyword === 'additionalItems' && !Array.isArray(items)) {
    return { kind: 'ignored', what: 'additionalItems without a list in items' };
  }
  if (keyword === 'format' && typeof format === 'string' && !Object.hasOwn(FORMATS, format)) {
    return { kind: 'ignored', what: `the format ${quoted(format)}` };
  }
  return { kind: 'enforced' };
}

function treatmentOfUnknown(keyword: string): Treatment {
  const remedy = UNSUPPORTED.get(keyword);
  if (remedy !== undefined) return { kind: 'refused', what: `${keyword} is not supported`, remedy };
  const [suggestion] = ENFORCED.filter((known) => isTypo(keyword, known)).sort(
    (a, b) => editDistance(keyword, a) - editDistance(keyword, b),
  );
  if (suggestion === undefined) return { kind: 'ignored', what: `the keyword ${quoted(keyword)}` };
  return {
    kind: 'refused',
    what: `unknown keyword: ${quoted(keyword)}`,
    remedy: `write ${suggestion}, or prefix a custom keyword with x-`,
  };
}

/**
 * The longer a keyword, the more edits count as a typo: `id` is not a typo of `if`, nor `note` of
 * `not`. The same letters in another order always count as a typo.
 */
function isTypo(given: string, known: string): boolean {
  const editsMax = Math.min(2, Math.floor(known.length / 4));
  if (given.startsWith('x-') || Math.abs(given.length - known.length) > editsMax) return false;
  const sortedLetters = (word: string): string => word.split('').sort().join('');
  return editDistance(given, known) <= editsMax || sortedLetters(given) === sortedLetters(known);
}
