/**
 * Finds what a reference points to: by JSON pointer, `$id`, `$anchor` or `$dynamicAnchor` (JSON
 * Schema Core 2020-12, section 8.2). References can point only into the schema itself or the
 * standard meta-schemas. Nothing is ever fetched.
 *
 * A reference is `address#fragment`. The address selects a resource: the root, or a subschema with
 * an `$id`. An empty address means the resource that contains the reference. The fragment selects a
 * subschema there, by a pointer (`#/$defs/name`) or by the name of an anchor (`#name`).
 *
 * The constructor indexes all `$id`s and anchors of the schema. A meta-schema is indexed only when
 * a reference first points into it.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  appendToPointer,
  isObject,
  type Json,
  type JsonObject,
  quoted,
  shortPointer,
} from '../json.ts';
import { type Draft, draftOf, metaSchema } from './drafts.ts';
import { APPLICATORS, isCollection, UnusableSchema } from './normal-form.ts';

/** A subschema as the user wrote it, and where it is. */
export interface LocatedSchema {
  readonly schema: Json;
  readonly pointer: string;
  readonly resource: Resource;
}

/** The root of a schema, or a subschema with an `$id`. */
interface Resource {
  readonly uri: string;
  readonly draft: Draft;
  readonly dynamicAnchors: Map<string, LocatedSchema>;
}

/**
 * The dynamic anchors of the resources that were entered on the way to a reference, by name. The
 * first resource to declare a name wins, so a schema can override an anchor of one that it uses.
 */
export type DynamicScope = ReadonlyMap<string, LocatedSchema>;

const DEFAULT_BASE = 'kvstore://schema/';
const KEYWORDS_WITH_SUBSCHEMAS = [
  ...APPLICATORS,
  'additionalItems',
  'dependencies',
  '$defs',
  'definitions',
];

export class References {
  readonly root: LocatedSchema;
  readonly #locationsBySchema = new Map<JsonObject, LocatedSchema>();
  /** A URI maps to a list, because TypeBox repeats a type with its `$id` wherever it is used. */
  readonly #byUri = new Map<string, LocatedSchema[]>();

  constructor(schema: Json) {
    this.root = this.#addDocument(schema, DEFAULT_BASE, '#');
  }

  /** Returns the member or array element `name` of `parent`. That child must exist. */
  child(parent: LocatedSchema, name: string | number): LocatedSchema {
    const schema = (parent.schema as JsonObject)[name] as Json;
    const known = isObject(schema) ? this.#locationsBySchema.get(schema) : undefined;
    return (
      known ?? { schema, pointer: appendToPointer(parent.pointer, name), resource: parent.resource }
    );
  }

  /**
   * Returns the target of a reference that occurs in `from`. Pass `scope` only for a `$dynamicRef`.
   * Throws `UnusableSchema`.
   */
  resolve(reference: string, from: LocatedSchema, scope?: DynamicScope): LocatedSchema {
    const [uri, fragment] = splitUri(reference, from.resource.uri);
    const isPointer = fragment === '' || fragment.startsWith('/');
    const target = isPointer
      ? this.#followPointer(uri, fragment, from)
      : this.#find(`${uri}#${fragment}`, from);
    if (target === undefined) {
      throw new UnusableSchema(
        `$ref ${quoted(reference)} at ${shortPointer(from.pointer)} is not a pointer to a part of this schema, such as #/$defs/name, nor one of its $id or $anchor: remote references are not fetched`,
      );
    }
    // If a `$dynamicRef` names a dynamic anchor, the outermost anchor of that name in `scope`
    // replaces the target.
    if (!target.resource.dynamicAnchors.has(fragment)) return target;
    return scope?.get(fragment) ?? target;
  }

  #followPointer(uri: string, pointer: string, from: LocatedSchema): LocatedSchema | undefined {
    let found = this.#find(uri, from) ?? this.#addMetaSchema(uri);
    for (const part of pointer.split('/').slice(1)) {
      const name = decodeURIComponent(part).replaceAll('~1', '/').replaceAll('~0', '~');
      if (typeof found?.schema !== 'object' || found.schema === null) return undefined;
      found = Object.hasOwn(found.schema, name) ? this.child(found, name) : undefined;
    }
    return found;
  }

  /**
   * Returns the subschema with this URI. Among several, those in the resource of `from` are
   * preferred. Throws if the remaining candidates differ.
   */
  #find(uri: string, from: LocatedSchema): LocatedSchema | undefined {
    const all = this.#byUri.get(uri) ?? [];
    const inOwnResource = all.filter(({ resource }) => resource === from.resource);
    const [first, ...others] = inOwnResource.length > 0 ? inOwnResource : all;
    if (first === undefined) return undefined;
    const conflicting = others.find(({ schema }) => !isDeepStrictEqual(schema, first.schema));
    if (conflicting === undefined) return first;
    throw new UnusableSchema(
      `${shortPointer(first.pointer)} and ${shortPointer(conflicting.pointer)} differ, but have the same $id or anchor: rename one`,
    );
  }

  #addMetaSchema(uri: string): LocatedSchema | undefined {
    const schema = metaSchema(uri);
    return schema === undefined ? undefined : this.#addDocument(schema, uri, `${uri}#`);
  }

  #addDocument(schema: Json, uri: string, pointer: string): LocatedSchema {
    const resource = { uri, draft: draftOf(schema), dynamicAnchors: new Map() };
    const root = this.#indexRecursively({ schema, pointer, resource });
    this.#register(uri, root);
    return root;
  }

  /** Records the location and names of a schema and, recursively, of all its subschemas. */
  #indexRecursively(given: LocatedSchema): LocatedSchema {
    const { schema } = given;
    if (!isObject(schema)) return given;
    const located = this.#registerIdAndAnchors(given, schema);
    this.#locationsBySchema.set(schema, located);
    for (const keyword of KEYWORDS_WITH_SUBSCHEMAS.filter((each) => each in schema)) {
      const inner = this.child(located, keyword);
      if (!isCollection(keyword, inner.schema)) this.#indexRecursively(inner);
      else
        for (const name of Object.keys(inner.schema))
          this.#indexRecursively(this.child(inner, name));
    }
    return located;
  }

  /** Registers the names of a subschema, and returns it with the resource that it belongs to. */
  #registerIdAndAnchors(given: LocatedSchema, schema: JsonObject): LocatedSchema {
    const { $id, $anchor, $dynamicAnchor } = schema;
    const outerResource = given.resource;
    // Draft 7 ignores the siblings of `$ref`, including `$id`.
    const hasId = typeof $id === 'string' && !(outerResource.draft === '7' && '$ref' in schema);
    const [uri, fragment] = splitUri(hasId ? $id : '', outerResource.uri);
    let located = given;
    // An `$id` with an address begins a new resource. An `$id` such as `#name` only declares an
    // anchor.
    if (hasId && /^[^#]/.test($id)) {
      const resource = {
        uri,
        draft: draftOf(schema, outerResource.draft),
        dynamicAnchors: new Map(),
      };
      located = { ...given, resource };
      this.#register(uri, located);
    }
    for (const anchor of [fragment, $anchor, $dynamicAnchor]) {
      if (typeof anchor === 'string' && anchor !== '') this.#register(`${uri}#${anchor}`, located);
    }
    if (typeof $dynamicAnchor === 'string')
      located.resource.dynamicAnchors.set($dynamicAnchor, located);
    return located;
  }

  #register(uri: string, located: LocatedSchema): void {
    this.#byUri.set(uri, [...(this.#byUri.get(uri) ?? []), located]);
  }
}

/** Returns the absolute URI and the fragment. An address that is not a URL is compared as it is. */
function splitUri(reference: string, base: string): readonly [uri: string, fragment: string] {
  const [address = '', ...rest] = reference.split('#');
  const uri = address === '' ? base : (URL.parse(address, base)?.href ?? address);
  return [uri, rest.join('#')];
}
