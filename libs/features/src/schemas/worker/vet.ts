/**
 * Checks that a new schema is valid and compatible with the previous one, and collects warnings for
 * its author.
 *
 * A dialect is a version of the rules for interpreting a schema. Dialect 2 has the standard rules,
 * and dialect 3 adds exact integers of 2^53 and above. `roundLargeIntegers` returns a schema with such
 * integers rounded to doubles.
 */
import { checkCompatibility } from './compatibility/compatibility.ts';
import { compile, messageOf } from './compile.ts';
import { lowestDialect } from './dialect.ts';
import { parseStoredSchema, readJson, shortPointer } from './json.ts';
import { roundLargeIntegers } from './large-integers.ts';
import { checkSyntax } from './normalize/drafts.ts';
import { normalize, type Normalized } from './normalize/normalize.ts';
import type { VetReply, VetTask } from './task.ts';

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
    // A new schema is read as dialect 2, and stored with the lowest dialect that can represent it.
    const next = normalize(read.json, 2);
    if (next.refusal !== undefined) return { kind: 'invalid', why: next.refusal };
    const dialect = lowestDialect(read.json, next);
    // Called only as a check: it throws if the schema cannot be compiled.
    compile(next, dialect);
    // Only dialect 3 stores integers of 2^53 and above exactly. In a previous schema of a lower
    // dialect, a bound such as `minimum` may have been stored rounded. Round the new schema too for
    // the comparison, so that an unchanged bound does not count as stricter.
    const compared =
      dialect === 3 && previous?.dialect !== 3 ? normalize(roundLargeIntegers(read.json), 2) : next;
    // `loss` says why the schemas are incompatible, if they are. The comparison may assume that
    // values lack certain optional properties, and `assumed` has a warning for each such
    // assumption.
    const { loss, assumed } = compareWith(previous, compared);
    if (loss !== undefined) return { kind: 'incompatible', why: loss };
    return { kind: 'accepted', schema, dialect, warnings: warningsOf(next, assumed) };
  } catch (error) {
    return { kind: 'invalid', why: messageOf(error) };
  }
}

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
