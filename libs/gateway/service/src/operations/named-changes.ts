/** Reads a request that changes only the fields that it names. Throws `FailureException`. */
import { blankOf, clearableFields, operationOf, type RequestOf } from '@kvstore/api';
import { refuseField } from './fields.ts';

type PartialSet = 'UserSet' | 'LimitSet' | 'QuotaSet' | 'SetRetention';

/**
 * Returns the new value of each clearable field that the request names, which is undefined if the
 * request removes it. The other fields are absent, so the result can be spread over the stored record.
 */
export function namedChanges<Name extends PartialSet>(
  operation: Name,
  request: RequestOf<Name>,
): { [Field in keyof RequestOf<Name>]?: RequestOf<Name>[Field] | undefined } {
  const schema = operationOf(operation).request;
  const names = clearableFields(schema);
  const { clear, ...fields } = request as RequestOf<PartialSet>;
  const unknown = clear.find((field) => !names.includes(field));
  if (unknown !== undefined) {
    refuseField('clear', `has ${JSON.stringify(unknown.slice(0, 64))}: use ${names.join(', ')}`);
  }
  const changes = Object.entries(fields).flatMap(([name, value]) => {
    if (!names.includes(name)) return [];
    const hasPresence = schema.byName.get(name)?.rule === 'optional';
    const isGiven = hasPresence ? value !== undefined : blankOf(value) === undefined;
    if (!clear.includes(name)) return isGiven ? [[name, value]] : [];
    if (isGiven) refuseField(name, 'has a value, and is also in clear: use only one');
    return [[name, undefined]];
  });
  return Object.fromEntries(changes) as Partial<RequestOf<Name>>;
}
