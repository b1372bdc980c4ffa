/**
 * ajv mistakes members such as `constructor`, `valueOf` and `__proto__` for those that every JavaScript object
 * inherits. It then throws, or accepts a value that does not match. This replaces its keywords that compare values,
 * and finds the names that its other keywords cannot handle.
 */
import type { Ajv } from 'ajv';
import { below, isObject, type Json } from './json.ts';

export function withOwnEquality(ajv: Ajv): Ajv {
  const replace = (keyword: string, faultFor: (given: Json) => (value: Json) => string | false) =>
    ajv.removeKeyword(keyword).addKeyword({
      keyword,
      compile(given: Json) {
        const faultOf = faultFor(given);
        const validate = (value: Json): boolean => {
          const message = faultOf(value);
          if (message !== false) Object.assign(validate, { errors: [{ keyword, message }] });
          return message === false;
        };
        return validate;
      },
    });
  replace('const', (only) => oneOf([only]));
  replace('enum', (allowed) => oneOf(allowed as readonly Json[]));
  replace('uniqueItems', (isOn) => (value) => isOn === true && duplicateIn(value));
  return ajv;
}

/** The pointer to the first member, at any depth, whose name passes the test. */
export function findMember(
  json: Json | undefined,
  test: (name: string) => boolean,
): string | undefined {
  if (typeof json !== 'object' || json === null) return undefined;
  for (const [name, each] of Object.entries(json)) {
    const rest = isObject(json) && test(name) ? '' : findMember(each, test);
    if (rest !== undefined) return below('', name) + rest;
  }
  return undefined;
}

function oneOf(allowed: readonly Json[]): (value: Json) => string | false {
  const texts = new Set(allowed.map(canonical));
  return (value) => !texts.has(canonical(value)) && `must be one of ${JSON.stringify(allowed)}`;
}

function duplicateIn(value: Json): string | false {
  const places = new Map<string, number>();
  for (const [place, item] of (Array.isArray(value) ? (value as readonly Json[]) : []).entries()) {
    const text = canonical(item);
    const first = places.get(text);
    if (first !== undefined) return `must have unique items, but ${first} and ${place} are equal`;
    places.set(text, place);
  }
  return false;
}

/** Equal for equal values, whatever the order of their members. */
function canonical(json: Json | undefined): string {
  if (typeof json !== 'object' || json === null) return JSON.stringify(json);
  if (!isObject(json)) return `[${json.map(canonical).join()}]`;
  const members = Object.keys(json).map(
    (name) => `${JSON.stringify(name)}:${canonical(json[name])}`,
  );
  return `{${members.sort().join()}}`;
}
