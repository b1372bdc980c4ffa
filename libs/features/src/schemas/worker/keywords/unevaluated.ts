/**
 * Implements `unevaluatedProperties` and `unevaluatedItems` (JSON Schema Core 2020-12, section 11),
 * which apply to the properties and items that no other keyword has covered ("evaluated"). The
 * validator ajv loses track of what `if`, `contains` and nested `items` have evaluated. So this
 * module finds the evaluated properties and items itself, by visiting the subschemas that the value
 * matches.
 *
 * A definition here is a named subschema, to which a `$ref` points. `normalize` has replaced each
 * subschema that this module tests with such a `$ref`.
 *
 * Invariant: each object or array is checked against a definition at most once. Otherwise the work
 * would double with each level of nesting.
 */
import { appendToPointer, isObject, type Json, type JsonObject } from '../json.ts';
import {
  type Definitions,
  type Keywords,
  refTargetOrTrue,
  type Subschema,
  subschemasOf,
} from '../normalize/normal-form.ts';
import { compilePattern } from './pattern.ts';
import type { Fault } from './replace-keyword.ts';

type CheckDefinition = (name: string, value: Json) => Fault | undefined;

export class Unevaluated {
  readonly #definitions: Definitions;
  readonly #checkDefinition: CheckDefinition;
  readonly #patterns = new Map<string, RegExp>();
  /** Cached results, keyed by the object or array and then by definition name. */
  readonly #results = new WeakMap<object, Map<string, Fault | undefined>>();

  constructor(definitions: Definitions, checkDefinition: CheckDefinition) {
    this.#definitions = definitions;
    this.#checkDefinition = checkDefinition;
  }

  /**
   * Checks each property that is not evaluated elsewhere against `unevaluatedProperties`. That
   * keyword is first split off from its siblings, because it would itself count as evaluating every
   * property.
   */
  checkProperties(schema: Keywords, value: JsonObject): Fault | undefined {
    const { unevaluatedProperties = true, ...siblings } = schema;
    const matching = this.#matchingSchemas(siblings, value);
    for (const [name, member] of Object.entries(value)) {
      if (matching.some((each) => this.#evaluatesProperty(each, name))) continue;
      const fault = this.#check(unevaluatedProperties, member as Json);
      if (fault !== undefined) return prefixFaultPath(name, fault);
    }
    return undefined;
  }

  /** Like `checkProperties`, for `unevaluatedItems`. */
  checkItems(schema: Keywords, value: readonly Json[]): Fault | undefined {
    const { unevaluatedItems = true, ...siblings } = schema;
    const matching = this.#matchingSchemas(siblings, value);
    for (const [index, item] of value.entries()) {
      if (matching.some((each) => this.#evaluatesItem(each, index, item))) continue;
      const fault = this.#check(unevaluatedItems, item);
      if (fault !== undefined) return prefixFaultPath(index, fault);
    }
    return undefined;
  }

  #evaluatesProperty(schema: Keywords, name: string): boolean {
    if ('additionalProperties' in schema || 'unevaluatedProperties' in schema) return true;
    if (Object.hasOwn(schema.properties ?? {}, name)) return true;
    return Object.keys(schema.patternProperties ?? {}).some((source) => {
      const pattern = this.#patterns.get(source) ?? compilePattern(source);
      this.#patterns.set(source, pattern);
      return pattern.test(name);
    });
  }

  #evaluatesItem(schema: Keywords, index: number, item: Json): boolean {
    if ('items' in schema || 'unevaluatedItems' in schema) return true;
    if (index < (schema.prefixItems?.length ?? 0)) return true;
    return schema.contains !== undefined && this.#check(schema.contains, item) === undefined;
  }

  /** Returns `schema`, which the value matches, plus all of its subschemas that the same value matches. */
  #matchingSchemas(schema: Subschema, value: Json): readonly Keywords[] {
    if (typeof schema === 'boolean') return [];
    const matches = (each: Subschema): boolean => this.#check(each, value) === undefined;
    // A value that matches `schema` also matches its `$ref` and every member of `allOf`, so only
    // the alternatives need a test. Without a `$ref`, `refTargetOrTrue` returns `true`, which adds
    // nothing.
    const inner = [
      refTargetOrTrue(schema, this.#definitions),
      ...(schema.allOf ?? []),
      ...subschemasOf(schema, ['anyOf', 'oneOf']).filter(matches),
    ];
    if (schema.if !== undefined)
      inner.push(...subschemasOf(schema, matches(schema.if) ? ['if', 'then'] : ['else']));
    for (const [name, dependent] of Object.entries(schema.dependentSchemas ?? {})) {
      if (isObject(value) && Object.hasOwn(value, name)) inner.push(dependent);
    }
    return [schema, ...inner.flatMap((each) => this.#matchingSchemas(each, value))];
  }

  /**
   * Checks `value` against a subschema, and returns undefined if it matches. The subschema is
   * always a `$ref`.
   */
  #check(reference: Subschema, value: Json): Fault | undefined {
    const name = (reference as Keywords).$ref as string;
    if (typeof value !== 'object' || value === null) return this.#checkDefinition(name, value);
    const results = this.#results.get(value) ?? new Map<string, Fault | undefined>();
    this.#results.set(value, results);
    if (!results.has(name)) results.set(name, this.#checkDefinition(name, value));
    return results.get(name);
  }
}

function prefixFaultPath(name: string | number, fault: Fault): Fault {
  return { ...fault, instancePath: appendToPointer('', name) + (fault.instancePath ?? '') };
}
