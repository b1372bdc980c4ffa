/**
 * Translates a JSON Schema into an equivalent, simpler schema: the normal form (`normal-form.ts`).
 * All references are resolved here, so the validator (ajv) sees only plain references to
 * "definitions": named subschemas, as in `$defs`. Definitions that nothing refers to are left out.
 *
 * The target of a `$dynamicRef` depends on the dynamic scope, that is, on the dynamic anchors
 * passed on the way to it. So a subschema that is reached in several scopes becomes one definition
 * per scope.
 *
 * A fault that prevents the translation throws `UnusableSchema`. A keyword or subschema that merely
 * cannot be enforced is left out, and reported in `ignored` or `refusal`.
 *
 * A dialect is a version of the store's rules for interpreting a schema, not a JSON Schema draft.
 */
import { hasMember, isObject, type Json, type JsonObject, shortPointer } from '../json.ts';
import { roundLargeIntegers } from '../large-integers.ts';
import type { Dialect } from '../task.ts';
import { checkExpansion } from './expansion.ts';
import {
  APPLICATORS,
  isCollection,
  type Keywords,
  type NormalForm,
  type Subschema,
  UnusableSchema,
} from './normal-form.ts';
import { type DynamicScope, type LocatedSchema, References } from './references.ts';
import { canonicalizeKeywords } from './respell.ts';
import { treatmentOf } from './vocabulary.ts';

export interface Normalized extends NormalForm {
  /** Maps each construct that is not enforced to the JSON pointers at which it occurs. */
  readonly ignored: ReadonlyMap<string, ReadonlySet<string>>;
  /**
   * Why a part of the schema is unacceptable, or undefined if no part is. Such a schema is refused
   * when it is submitted. If it is already stored, it is still enforced, without that part.
   */
  readonly refusal: string | undefined;
}

/**
 * No schema text is long enough to contain this many subschemas. The limit is reached only if
 * references cause the same subschemas to be translated many times.
 */
const SUBSCHEMAS_MAX = 50_000;
const KEYWORDS_WITH_SUBSCHEMAS = new Set([
  ...APPLICATORS,
  'additionalItems',
  'dependencies',
  'dependentRequired',
]);
const COUNT_KEYWORD = /^(?:min|max)(?:Length|Items|Properties|Contains)$/;
/**
 * The keywords whose subschemas `keywords/unevaluated.ts` checks one by one. That module asks the
 * validator to check a subschema by name, and only definitions have names. So the subschemas become
 * definitions if the schema uses `unevaluatedItems` or `unevaluatedProperties`.
 */
const EVALUATED_ALONE = new Set([
  'anyOf',
  'oneOf',
  'if',
  'contains',
  'unevaluatedItems',
  'unevaluatedProperties',
]);

/**
 * Throws `UnusableSchema`.
 */
export function normalize(schema: Json, dialect: Dialect): Normalized {
  return new Normalizer(schema, dialect);
}

class Normalizer implements Normalized {
  readonly root: Subschema;
  /** The targets of references (`targetN`), and other subschemas that need a name (`partN`). */
  readonly definitions = new Map<string, Subschema>();
  readonly ignored = new Map<string, Set<string>>();
  refusal: string | undefined;
  readonly #dialect: Dialect;
  readonly #references: References;
  readonly #hasUnevaluated: boolean;
  /** The targets of references, keyed by pointer and dynamic scope. */
  readonly #targets = new Map<
    string,
    { name: string; located: LocatedSchema; scope: DynamicScope }
  >();
  #subschemaCount = 0;

  constructor(schema: Json, dialect: Dialect) {
    this.#dialect = dialect;
    this.#references = new References(schema);
    this.#hasUnevaluated = hasMember(schema, (name) => name.startsWith('unevaluated'));
    this.root = this.#referenceTo(this.#references.root, new Map());
    const pointerByTargetName = new Map<string, string>();
    // Translating a target may add further targets to the map. The loop visits them too.
    for (const { name, located, scope } of this.#targets.values()) {
      this.definitions.set(name, this.#translate(located, scope));
      pointerByTargetName.set(name, located.pointer);
    }
    // Throws if the references form an endless cycle, or apply too many subschemas to one value.
    checkExpansion(this.definitions, pointerByTargetName);
  }

  /**
   * Returns a `$ref` to the definition for this subschema and scope. A new target is only
   * registered here: the loop in the constructor translates it.
   */
  #referenceTo(located: LocatedSchema, scope: DynamicScope): Keywords {
    const anchors = Array.from(scope.values(), ({ pointer }) => pointer).sort();
    const key = JSON.stringify([located.pointer, anchors]);
    const target = this.#targets.get(key) ?? {
      name: `target${this.#targets.size}`,
      located,
      scope,
    };
    this.#targets.set(key, target);
    return { $ref: target.name };
  }

  /** Turns an already translated subschema into a definition, and returns a `$ref` to it. */
  #addDefinition(schema: Subschema): Keywords {
    const name = `part${this.definitions.size}`;
    this.definitions.set(name, schema);
    return { $ref: name };
  }

  #translate(located: LocatedSchema, outerScope: DynamicScope): Subschema {
    const { schema, resource } = located;
    this.#subschemaCount += 1;
    if (this.#subschemaCount > SUBSCHEMAS_MAX) {
      throw new UnusableSchema(`its references expand to more than ${SUBSCHEMAS_MAX} subschemas`);
    }
    if (typeof schema === 'boolean') return schema;
    if (!isObject(schema)) {
      this.refusal ??= `${shortPointer(located.pointer)} must be an object, true or false`;
      return true;
    }
    // Of two dynamic anchors with the same name, the outermost counts, so `outerScope` overrides.
    const scope = new Map([...resource.dynamicAnchors, ...outerScope]);
    const entries = this.#enforcedKeywords(located, schema).map(
      (keyword) => [keyword, this.#translateKeyword(keyword, located, scope)] as const,
    );
    // `entries` has the subschemas in normal form. `canonicalizeKeywords` now converts this
    // object's own keywords, such as `nullable` and `dependencies`, to normal form.
    return canonicalizeKeywords(Object.fromEntries(entries), (part) => this.#addDefinition(part));
  }

  /** Returns the normal form of one keyword's value. */
  #translateKeyword(keyword: string, parent: LocatedSchema, scope: DynamicScope): Json {
    const located = this.#references.child(parent, keyword);
    if (keyword === '$ref' || keyword === '$dynamicRef')
      return this.#translateReference(keyword, located, parent, scope);
    if (KEYWORDS_WITH_SUBSCHEMAS.has(keyword))
      return this.#translateSubschemas(keyword, located, scope);
    // A very large integer is parsed into an object that keeps all its digits. For a count,
    // `roundLargeIntegers` converts that object to a plain number.
    return COUNT_KEYWORD.test(keyword) ? roundLargeIntegers(located.schema) : located.schema;
  }

  /** Resolves a reference, and returns a `$ref` to the definition of its target. */
  #translateReference(
    keyword: '$ref' | '$dynamicRef',
    { schema: uri, pointer }: LocatedSchema,
    parent: LocatedSchema,
    scope: DynamicScope,
  ): Json {
    if (typeof uri !== 'string')
      throw new UnusableSchema(`${shortPointer(pointer)} must be string`);
    const isDynamic = keyword === '$dynamicRef';
    const target = this.#references.resolve(uri, parent, isDynamic ? scope : undefined);
    return this.#referenceTo(target, scope);
  }

  /** Translates a keyword's value that is a subschema, or a list or map of them. */
  #translateSubschemas(keyword: string, located: LocatedSchema, scope: DynamicScope): Json {
    const value = located.schema;
    const translateChild = (child: LocatedSchema): Json => {
      // In `dependencies` and `dependentRequired`, a list of names means that they are required.
      const isDependencyKeyword = keyword.startsWith('dependen');
      if (isDependencyKeyword && Array.isArray(child.schema)) return { required: child.schema };
      const schema = this.#translate(child, scope);
      return this.#hasUnevaluated && EVALUATED_ALONE.has(keyword)
        ? this.#addDefinition(schema)
        : schema;
    };
    if (!isCollection(keyword, value)) return translateChild(located);
    const entries = Object.keys(value).map(
      (name) => [name, translateChild(this.#references.child(located, name))] as const,
    );
    return isObject(value) ? Object.fromEntries(entries) : entries.map(([, each]) => each);
  }

  /** Returns the keywords to enforce, and records those that are ignored or refused. */
  #enforcedKeywords(
    { pointer, resource: { draft } }: LocatedSchema,
    schema: JsonObject,
  ): readonly string[] {
    const enforced: string[] = [];
    // Draft 7 ignores the siblings of `$ref`. Dialect 1 enforces them anyway.
    const ignoresRefSiblings = draft === '7' && '$ref' in schema && this.#dialect !== 1;
    for (const keyword of Object.keys(schema)) {
      const treatment = treatmentOf(keyword, schema, draft);
      if (treatment.kind === 'ignored') this.#recordIgnored(treatment.what, pointer);
      if (treatment.kind === 'refused') {
        this.refusal ??= `${treatment.what} at ${shortPointer(pointer)}: ${treatment.remedy}`;
      }
      if (treatment.kind !== 'enforced') continue;
      if (ignoresRefSiblings && keyword !== '$ref') {
        this.#recordIgnored(`${keyword} beside $ref in draft 7`, pointer);
      } else enforced.push(keyword);
    }
    const isLoneIf = 'if' in schema && !('then' in schema) && !('else' in schema);
    if (isLoneIf) this.#recordIgnored('if without then or else', pointer);
    return enforced;
  }

  #recordIgnored(what: string, pointer: string): void {
    this.ignored.set(what, (this.ignored.get(what) ?? new Set<string>()).add(pointer));
  }
}
