/** Replaces one of ajv's keywords with our own implementation. */
import type { Ajv, ErrorObject, FuncKeywordDefinition, ValidateFunction } from 'ajv';
import type { Json } from '../json.ts';
import { exactOriginalOf } from '../large-integers.ts';
import type { Keywords } from '../normalize/normal-form.ts';

/** A validation error, whose `instancePath` is relative to the value that was checked. */
export type Fault = Partial<ErrorObject>;
/** Returns undefined if the value matches. */
export type Check = (value: Json) => Fault | undefined;
/** The position of a value in its document. */
export type Place = NonNullable<Parameters<ValidateFunction>[1]>;

export function replaceKeyword(
  ajv: Ajv,
  definition: Pick<FuncKeywordDefinition, 'type' | 'schemaType'> & { readonly keyword: string },
  checkFor: (schema: Keywords) => Check,
): void {
  ajv.removeKeyword(definition.keyword).addKeyword({
    ...definition,
    compile(_: unknown, schema: Keywords) {
      const check = checkFor(schema);
      const validate = (value: Json, context?: Place): boolean => {
        // ajv validates a copy in which large integers are rounded. `check` gets the exact
        // original.
        const fault = check(
          exactOriginalOf(value, context?.parentData, context?.parentDataProperty ?? ''),
        );
        if (fault === undefined) return true;
        const instancePath = (context?.instancePath ?? '') + (fault.instancePath ?? '');
        Object.assign(validate, { errors: [{ ...fault, instancePath }] });
        return false;
      };
      return validate;
    },
  });
}
