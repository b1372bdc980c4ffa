/**
 * A `Dialect` is the version of the rules by which KVStore interprets a stored JSON Schema. This
 * file finds the lowest dialect that can represent a new schema:
 *   1. Release 0.2.0 can enforce the schema.
 *   2. Only later releases can enforce it.
 *   3. Like 2, and its integers of 2^53 and above must stay exact.
 *
 * Release 0.2.0 passes a stored schema unchanged to ajv in strict mode, and rejects every value if
 * compilation fails. So dialect 1 requires a successful trial compilation in that mode.
 */
import type { AnySchema, Options } from 'ajv';
import { fullFormats } from 'ajv-formats/dist/formats.js';
import { hasMember, type Json } from './json.ts';
import { hasLargeInteger } from './large-integers.ts';
import { AJV_OF_DRAFT, draftOf } from './normalize/drafts.ts';
import type { Normalized } from './normalize/normalize.ts';
import type { Dialect } from './task.ts';

const OPTIONS_OF_DIALECT_1: Options = {
  meta: false,
  validateSchema: false,
  strictTypes: false,
  strictTuples: false,
  allowMatchingProperties: true,
  logger: false,
  inlineRefs: false,
  formats: fullFormats,
  // The generated code is never run, so it needs no optimization.
  code: { optimize: false },
};

export function lowestDialect(schema: Json, { hasNewReferences }: Normalized): Dialect {
  if (hasLargeInteger(schema)) return 3;
  // Release 0.2.0 cannot enforce two things: references that it does not support or interprets
  // differently (`hasNewReferences`), and a member named `__proto__`, which ajv skips.
  if (hasNewReferences || hasMember(schema, (name) => name === '__proto__')) return 2;
  try {
    const ajv = new AJV_OF_DRAFT[draftOf(schema)](OPTIONS_OF_DIALECT_1);
    // Release 0.2.0 replaces ajv's `enum` with one that allows an empty list, so the trial must
    // allow it too.
    ajv
      .removeKeyword('enum')
      .addKeyword('enum')
      .compile(schema as AnySchema);
    return 1;
  } catch {
    return 2;
  }
}
