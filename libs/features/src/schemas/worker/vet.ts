/**
 * Checks that a new schema is valid and compatible with the previous one, and collects warnings for
 * its author.
 *
 * A dialect is a version of the rules for interpreting a schema. Dialect 2 has the standard rules,
 * and dialect 3 adds exact integers of 2^53 and above. Lower dialects round them to doubles, as
 * `roundLargeIntegers` does.
 */
import { checkCompatibility } from './compatibility/compatibility.ts';
import { compile, messageOf } from './compile.ts';
import { type Json, parseStoredSchema, readJson, shortPointer } from './json.ts';
import { hasLargeInteger, roundLargeIntegers } from './large-integers.ts';
import { checkSyntax } from './normalize/drafts.ts';
import { normalize, type Normalized } from './normalize/normalize.ts';
import type { VetReply, VetTask } from './task.ts';

const STANDARD_DIALECT = 2;
const EXACT_INTEGERS_DIALECT = 3;
const WARNINGS_MAX = 50;
const PLACES_SHOWN_MAX = 3;

export function vet({ schema: text, previous }: Omit<VetTask, 'kind'>): VetReply {
  // Error messages refer to the schema as "it".
  const read = readJson(Buffer.from(text), 'it');
  if (!('json' in read)) return { kind: 'invalid', why: read.detail };
  const schema = JSON.stringify(read.json);
  try {
    // An unchanged schema keeps its dialect, and is not checked again.
    if (schema === previous?.schema) {
      const { dialect } = previous;
      return {
        kind: 'accepted',
        schema,
        dialect,
        warnings: warningsOf(normalize(read.json, dialect), []),
      };
    }
    checkSyntax(roundLargeIntegers(read.json));
    // A new schema is read by the standard rules, with its integers still exact.
    const next = normalize(read.json, STANDARD_DIALECT);
    if (next.refusal !== undefined) return { kind: 'invalid', why: next.refusal };
    const dialect = hasLargeInteger(read.json) ? EXACT_INTEGERS_DIALECT : STANDARD_DIALECT;
    // Called only as a check: it throws if the schema cannot be compiled.
    compile(next, dialect);
    const compared = schemaToCompare(read.json, next, dialect, previous);
    const { loss, assumed } = compareWith(previous, compared);
    if (loss !== undefined) return { kind: 'incompatible', why: loss };
    return { kind: 'accepted', schema, dialect, warnings: warningsOf(next, assumed) };
  } catch (error) {
    return { kind: 'invalid', why: messageOf(error) };
  }
}

/**
 * Returns `next`, with its large integers rounded if those of the previous schema were. For
 * example, dialect 2 stores a `minimum` of 2^53 + 1 as 2^53. Without rounding, the same `minimum`
 * in the new schema would count as stricter.
 */
function schemaToCompare(
  json: Json,
  next: Normalized,
  dialect: number,
  previous: VetTask['previous'],
): Normalized {
  const becomesExact =
    dialect === EXACT_INTEGERS_DIALECT && previous?.dialect !== EXACT_INTEGERS_DIALECT;
  return becomesExact ? normalize(roundLargeIntegers(json), STANDARD_DIALECT) : next;
}

/**
 * In the result, `loss` says why the schemas are incompatible, if they are. The comparison may
 * assume that values lack certain optional properties. `assumed` has a warning for each assumption.
 */
function compareWith(
  previous: VetTask['previous'],
  next: Normalized,
): ReturnType<typeof checkCompatibility> {
  if (previous === undefined || previous.compatibility === 'none') return { assumed: [] };
  const before = normalize(parseStoredSchema(previous), previous.dialect);
  return checkCompatibility(before, next, previous.compatibility);
}

function warningsOf({ ignored }: Normalized, assumed: readonly string[]): readonly string[] {
  const unenforced = Array.from(ignored, ([what, pointers]) => {
    const shown = [...pointers].slice(0, PLACES_SHOWN_MAX).map(shortPointer);
    const more = pointers.size > shown.length ? ` and ${pointers.size - shown.length} more` : '';
    return `Not enforced: ${what}, at ${shown.join(', ')}${more}.`;
  });
  const all = [...unenforced, ...assumed];
  if (all.length <= WARNINGS_MAX) return all;
  return [
    ...all.slice(0, WARNINGS_MAX),
    `Warnings that are not shown: ${all.length - WARNINGS_MAX}.`,
  ];
}
