/** Reads a request that changes only the fields that it names. Throws `FailureException`. */
import { refuseField } from './fields.ts';

/**
 * Returns the new value of each named field, which is undefined if the request removes it. Fields
 * that the request does not name are absent, so the result can be spread over the stored record.
 * `isGiven` says whether a decoded value was sent.
 */
export function namedChanges<Name extends string, Request extends Record<Name, unknown>>(
  request: Request & { readonly clear: readonly string[] },
  names: readonly Name[],
  isGiven: (value: unknown) => boolean = isNotEmpty,
): { [Field in Name]?: Request[Field] | undefined } {
  const { clear } = request;
  const unknown = clear.find((field) => !names.some((name) => name === field));
  if (unknown !== undefined) {
    refuseField(`clear has ${JSON.stringify(unknown.slice(0, 64))}: use ${names.join(', ')}`);
  }
  const changes: { [Field in Name]?: Request[Field] | undefined } = {};
  for (const name of names) {
    const isCleared = clear.includes(name);
    if (isGiven(request[name])) {
      if (isCleared) refuseField(`${name} has a value, and is also in clear: use only one`);
      changes[name] = request[name];
    } else if (isCleared) {
      changes[name] = undefined;
    }
  }
  return changes;
}

function isNotEmpty(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== 0 && value !== '';
}
