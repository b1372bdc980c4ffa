/**
 * Computes an upper bound on the size of a subscription's results. With aliases, a query can select
 * the same key or value many times. So the bound multiplies the JSON size of the events' names
 * (`nameJson`), values (`valueJson`), and tags and content types (`attributeJson`) by how often
 * each is selected.
 */
import { type MessageFormat, pointerOf } from '@kvstore/service';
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
 * Subscribers with the same `fingerprint` can share one result, but only if it has no errors,
 * because errors are specific to one subscriber. A result with more than this many copies of a
 * value is not shared: it could exceed the limit on the size of its values (`ValueRoom`), which
 * causes an error.
 */
const SHARED_COPIES_MAX = 2;
/** The fields whose size `nameJson` bounds. */
const NAME_FIELDS: ReadonlySet<string> = new Set(['key', 'namespace', 'id', 'entryId', 'order']);

/** Counts the copies that a selection makes of each part of an event, or of the key's previous version. */
class Copies {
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
  const event = new Copies();
  const previous = new Copies();
  const count = (shape: Shape, copies: Copies): void => {
    for (const field of fieldsOf(shape)) {
      const { name } = field.definition;
      copies.fixedBytes += field.label.length + SCALAR_BYTES;
      if (NAME_FIELDS.has(name)) copies.names += 1;
      else if (name === 'value') copies.values += BASE64_GROWTH;
      else if (name === 'json' && !hasValidPointer(field, variables)) copies.errors += 1;
      else if (name === 'text' || name === 'json') copies.values += 1;
      else if (name === 'contentType') copies.attributes += 1;
      else if (name === 'tags') copies.attributes += tagCopiesOf(field);
      else count(field.shape, name === 'previous' ? previous : copies);
    }
  };
  for (const field of fieldsOf(root.shape)) count(field.shape, event);
  // `bytesOf` cannot tell whether its sizes belong to events or to previous versions, so the bound
  // uses the larger of the two counts.
  const most = (name: keyof Copies): number => Math.max(event[name], previous[name]);
  const eventBytes = most('fixedBytes') + most('errors') * ERROR_BYTES;
  const [names, values, attributes] = [most('names'), most('values'), most('attributes')];
  return {
    // Watches with the same format name share their results. Undefined disables sharing.
    name: most('errors') === 0 && values <= SHARED_COPIES_MAX ? fingerprint : undefined,
    // `rawBytes` is included, because previous values are held even if no field selects them.
    bytesOf: ({ events, rawBytes, nameJson, valueJson, attributeJson }) =>
      Math.ceil(
        rawBytes +
          events * eventBytes +
          names * nameJson +
          values * valueJson +
          attributes * attributeJson,
      ),
  };
}

function fieldsOf(shape: Shape): readonly PlannedField[] {
  if (shape.kind === 'list') return fieldsOf(shape.item);
  return shape.kind === 'object' ? shape.fields : [];
}

/**
 * Each selected subfield counts as one copy of the tags. Its label (the JSON text `"alias":`) is
 * repeated for every tag, which adds at most `label.length / TAG_BYTES_MIN` of a copy.
 */
function tagCopiesOf({ shape }: PlannedField): number {
  return fieldsOf(shape).reduce((sum, { label }) => sum + 1 + label.length / TAG_BYTES_MIN, 0);
}

function hasValidPointer(field: PlannedField, variables: Variables): boolean {
  try {
    pointerOf((argumentsOf(field, variables)['pointer'] ?? '') as string, 'pointer');
    return true;
  } catch {
    return false;
  }
}
