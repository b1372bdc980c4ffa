/**
 * Computes an upper bound on the size of a subscription's results. With aliases, a query can select
 * the same part of an event many times. So the JSON size of each part is multiplied by how often
 * the part is selected. The parts are:
 *   - names, such as the key (`nameJsonBytes`)
 *   - values (`valueJsonBytes`)
 *   - tags and content types (`attributeJsonBytes`)
 *
 * For example, the selection `{ key a: text b: text }` makes one copy of the names, and two of the
 * values. A count can be a fraction: `value` is base64, and so counts as 4/3 copies.
 *
 * The same counts decide whether subscribers with equal selections can share one encoded result.
 */
import { type MessageFormat, parseJsonPointer } from '@kvstore/service';
import { argumentsOf } from '../execution/execute.ts';
import type { PlannedField, Shape, Variables } from '../execution/plan.ts';

/** The maximum size of a number, a time or a checksum. */
const SCALAR_BYTES = 26;
/** The estimated size of an error with its stack. */
const ERROR_BYTES = 2_000;
/** The size of the smallest tag in JSON: `{"name":"a","value":""}`. */
const TAG_BYTES_MIN = 23;
const BASE64_GROWTH = 4 / 3;
/**
 * A result with many copies of a value could exceed the limit on the size of its values
 * (`ValueRoom`). The resulting error is specific to one subscriber. So subscribers share a result
 * only if it has at most this many copies.
 */
const SHARED_COPIES_MAX = 2;
/** The fields whose size `nameJsonBytes` bounds. */
const NAME_FIELDS: ReadonlySet<string> = new Set(['key', 'namespace', 'id', 'entryId', 'order']);

/** Counts the copies that a selection makes of each part of an event, or of the key's previous version. */
class CopyCounts {
  /** The bytes of the field labels and scalars, which do not depend on the event. */
  fixedBytes = 0;
  names = 0;
  values = 0;
  attributes = 0;
  /**
   * The number of `json` fields with an invalid `pointer` argument. Each yields an error instead of
   * a value.
   */
  errors = 0;
}

/** `fingerprint` is equal for subscriptions that get the same result for a change. */
export function resultFormat(
  root: PlannedField,
  variables: Variables,
  fingerprint: string,
): MessageFormat {
  const eventCopies = new CopyCounts();
  // The copies under the field `previous`, which holds the key's previous version.
  const previousCopies = new CopyCounts();
  const countCopies = (shape: Shape, copies: CopyCounts): void => {
    for (const field of fieldsOf(shape)) {
      const { name } = field.definition;
      copies.fixedBytes += field.jsonPrefix.length + SCALAR_BYTES;
      if (NAME_FIELDS.has(name)) copies.names += 1;
      else if (name === 'value') copies.values += BASE64_GROWTH;
      else if (name === 'json' && !hasValidPointer(field, variables)) copies.errors += 1;
      else if (name === 'text' || name === 'json') copies.values += 1;
      else if (name === 'contentType') copies.attributes += 1;
      else if (name === 'tags') copies.attributes += tagCopiesOf(field);
      else countCopies(field.shape, name === 'previous' ? previousCopies : copies);
    }
  };
  // The root's own fields, such as `revision` and `events`, occur once per result. Count only what
  // is selected inside them.
  for (const field of fieldsOf(root.shape)) countCopies(field.shape, eventCopies);
  // A subscription may select different fields of an event and of the key's previous version. But
  // `bytesOf` below receives only combined sizes, in which a previous version counts as one more
  // event. Multiplying them by the larger of the two counts gives an upper bound.
  const largerCount = (name: keyof CopyCounts): number =>
    Math.max(eventCopies[name], previousCopies[name]);
  const eventBytes = largerCount('fixedBytes') + largerCount('errors') * ERROR_BYTES;
  const names = largerCount('names');
  const values = largerCount('values');
  const attributes = largerCount('attributes');
  const isShareable = largerCount('errors') === 0 && values <= SHARED_COPIES_MAX;
  return {
    // Watches with the same format name share their results. Undefined disables sharing.
    name: isShareable ? fingerprint : undefined,
    // `rawBytes` is included, because previous values are held even if no field selects them.
    bytesOf: ({ events, rawBytes, nameJsonBytes, valueJsonBytes, attributeJsonBytes }) =>
      Math.ceil(
        rawBytes +
          events * eventBytes +
          names * nameJsonBytes +
          values * valueJsonBytes +
          attributes * attributeJsonBytes,
      ),
  };
}

function fieldsOf(shape: Shape): readonly PlannedField[] {
  if (shape.kind === 'list') return fieldsOf(shape.item);
  return shape.kind === 'object' ? shape.fields : [];
}

/**
 * Each selected subfield counts as one copy of the tags, plus its label (the JSON text `"alias":`),
 * which is repeated for every tag. Labels weigh most if all tags have the smallest size, 23 bytes.
 * A label of 46 bytes then takes as much room as two more copies.
 */
function tagCopiesOf({ shape }: PlannedField): number {
  return fieldsOf(shape).reduce(
    (sum, { jsonPrefix }) => sum + 1 + jsonPrefix.length / TAG_BYTES_MIN,
    0,
  );
}

function hasValidPointer(field: PlannedField, variables: Variables): boolean {
  try {
    parseJsonPointer((argumentsOf(field, variables)['pointer'] ?? '') as string, 'pointer');
    return true;
  } catch {
    return false;
  }
}
