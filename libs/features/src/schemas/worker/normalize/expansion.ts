/**
 * Limits the number of subschemas that one value is checked against. A schema may refer to itself
 * for a part of the value, as a tree does. A self-reference for the same value would recurse
 * forever.
 */
import { shortPointer } from '../json.ts';
import {
  APPLICATORS,
  type Definitions,
  IN_PLACE,
  type Keywords,
  referredBy,
  type Subschema,
  subschemasOf,
  UnusableSchema,
} from './normal-form.ts';

const EXPANDED_MAX = 10_000;

/** `pointers` has the JSON pointer of each definition that the user refers to. Throws `UnusableSchema`. */
export function checkExpansion(
  definitions: Definitions,
  pointers: ReadonlyMap<string, string>,
): void {
  /** The expanded size of each schema. Undefined while its subschemas are still being counted. */
  const sizes = new Map<Keywords, number | undefined>();
  const pending = Array.from(pointers, ([name, pointer]) => ({
    schema: definitions.get(name) as Subschema,
    pointer,
  }));
  const sizeOf = (schema: Subschema, pointer: string): number => {
    if (typeof schema === 'boolean') return 0;
    const known = sizes.get(schema);
    if (known !== undefined) return known;
    if (sizes.has(schema)) {
      throw new UnusableSchema(
        `${shortPointer(pointer)} refers to itself for the same value: $ref has a cycle`,
      );
    }
    sizes.set(schema, undefined);
    for (const inner of subschemasOf(schema, APPLICATORS)) pending.push({ schema: inner, pointer });
    const target = pointers.get(schema.$ref ?? '');
    const isGenerated = schema.$ref !== undefined && target === undefined;
    let size = (isGenerated ? 0 : 1) + sizeOf(referredBy(schema, definitions), target ?? pointer);
    for (const inner of subschemasOf(schema, IN_PLACE)) size += sizeOf(inner, pointer);
    if (size > EXPANDED_MAX) {
      throw new UnusableSchema(
        `${shortPointer(pointer)} expands to more than ${EXPANDED_MAX} subschemas for one value`,
      );
    }
    sizes.set(schema, size);
    return size;
  };
  for (const { schema, pointer } of pending) sizeOf(schema, pointer);
}
