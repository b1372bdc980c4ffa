/**
 * Compiles an operation into a plan: the tree of the fields to answer, with fragments, `@skip` and
 * `@include` resolved, and with the resolver and the type of each field (ADR 32).
 *
 * A plan is data, and no code is generated. A plan is valid for all requests that give the same
 * values to the variables of `@skip` and `@include`. An interface or union of the schema must have
 * exactly one possible type.
 */
import { assert } from '@kvstore/std';
import {
  type FieldNode,
  type FragmentDefinitionNode,
  getDirectiveValues,
  getNullableType,
  type GraphQLField,
  GraphQLIncludeDirective,
  type GraphQLLeafType,
  type GraphQLObjectType,
  type GraphQLOutputType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  GraphQLSkipDirective,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  Kind,
  type OperationDefinitionNode,
  type OperationTypeNode,
  SchemaMetaFieldDef,
  type SelectionNode,
  TypeMetaFieldDef,
  TypeNameMetaFieldDef,
  type VariableValues,
} from 'graphql';

export type Variables = Readonly<Record<string, unknown>>;
export type Fragments = Readonly<Record<string, FragmentDefinitionNode>>;

export interface Plan {
  readonly operation: OperationTypeNode;
  readonly root: ObjectShape;
  /** The number of fields at all levels, from which the memory of a cached plan is estimated. */
  readonly fieldCount: number;
}

export interface PlannedField {
  /** The alias, or else the name of the field. */
  readonly name: string;
  /** The JSON before the value: `"name":`, after a comma unless it is the first field. */
  readonly jsonPrefix: string;
  readonly definition: GraphQLField<unknown, unknown>;
  readonly resolve: Resolver;
  readonly info: FieldInfo;
  readonly shape: Shape;
}

/** The part of `GraphQLResolveInfo` that resolvers get: the members that are the same in every request. */
export type FieldInfo = Pick<
  GraphQLResolveInfo,
  'schema' | 'parentType' | 'fieldName' | 'fieldNodes' | 'fragments'
>;

type Resolver = (source: unknown, args: Variables, context: unknown, info: FieldInfo) => unknown;

export type Shape =
  | { readonly kind: 'leaf'; readonly isNullable: boolean; readonly type: GraphQLLeafType }
  | { readonly kind: 'list'; readonly isNullable: boolean; readonly item: Shape }
  | ObjectShape;

/**
 * The shape is `invalid` if the object's fields cannot be determined, because a `@skip` or
 * `@include` condition is null. The error is stored, and raised only if execution reaches such an
 * object.
 */
type ObjectShape =
  | {
      readonly kind: 'object';
      readonly isNullable: boolean;
      readonly fields: readonly PlannedField[];
    }
  | { readonly kind: 'invalid'; readonly isNullable: boolean; readonly error: unknown };

type Parent = Pick<FieldNode, 'selectionSet'>;

/** An error with its stack counts as this many fields in `Plan.fieldCount`. */
const FIELDS_PER_ERROR = 8;

/**
 * The prototype of coerced variables, so that graphql-js finds `$toString` unset like any other.
 * An object without a prototype would be a slow dictionary.
 */
export const NO_MEMBERS = Object.freeze(Object.create(null) as Record<string, never>);

const META_FIELDS = new Map(
  [SchemaMetaFieldDef, TypeMetaFieldDef, TypeNameMetaFieldDef].map((field) => [field.name, field]),
);

/**
 * Builds the plan of an operation, which must be valid. The inner functions recurse from the root
 * type: `objectOf` collects the selected fields of an object, `fieldsOf` plans each field, and
 * `shapeOf` follows the field's type to a leaf or the next object. They add up `fieldCount` along
 * the way.
 */
export function planOf(
  schema: GraphQLSchema,
  operation: OperationDefinitionNode,
  fragments: Fragments,
  variables: Variables,
): Plan {
  let fieldCount = 0;

  function fieldsOf(parentType: GraphQLObjectType, nodes: readonly FieldNode[]): PlannedField[] {
    // A field that is selected several times has several nodes.
    const collected = Map.groupBy(nodes, ({ alias, name }) => (alias ?? name).value);
    fieldCount += collected.size;
    return Array.from(collected, ([name, fieldNodes], at) => {
      const fieldName = (fieldNodes[0] as FieldNode).name.value;
      const definition = META_FIELDS.get(fieldName) ?? parentType.getFields()[fieldName];
      assert(definition?.resolve !== undefined, 'a field has no resolver');
      return {
        name,
        jsonPrefix: `${at === 0 ? '' : ','}"${name}":`,
        definition,
        resolve: definition.resolve as Resolver,
        info: { schema, parentType, fieldName, fieldNodes, fragments },
        shape: shapeOf(definition.type, fieldNodes),
      };
    });
  }

  function shapeOf(declared: GraphQLOutputType, nodes: readonly FieldNode[]): Shape {
    const isNullable = !isNonNullType(declared);
    const type = getNullableType(declared);
    if (isLeafType(type)) return { kind: 'leaf', isNullable, type };
    if (isListType(type)) return { kind: 'list', isNullable, item: shapeOf(type.ofType, nodes) };
    const [objectType, secondType] = isObjectType(type) ? [type] : schema.getPossibleTypes(type);
    assert(
      objectType !== undefined && secondType === undefined,
      'a field has several possible types',
    );
    return objectOf(objectType, isNullable, nodes);
  }

  /**
   * Expands fragments, and drops what is skipped (specification, 6.3.2). Type conditions need no
   * check: validation has shown that they can match, and there is only one possible type.
   */
  function selectedFields({ selectionSet }: Parent, spread: Set<string>): readonly FieldNode[] {
    return (selectionSet?.selections ?? []).flatMap((selection) => {
      if (isSkipped(selection, variables)) return [];
      if (selection.kind === Kind.FIELD) return [selection];
      if (selection.kind === Kind.INLINE_FRAGMENT) return selectedFields(selection, spread);
      const name = selection.name.value;
      if (spread.has(name)) return [];
      spread.add(name);
      return selectedFields(fragments[name] as FragmentDefinitionNode, spread);
    });
  }

  function objectOf(
    type: GraphQLObjectType,
    isNullable: boolean,
    parents: readonly Parent[],
  ): ObjectShape {
    const spread = new Set<string>();
    let nodes: readonly FieldNode[];
    try {
      nodes = parents.flatMap((parent) => selectedFields(parent, spread));
    } catch (error) {
      fieldCount += FIELDS_PER_ERROR;
      return { kind: 'invalid', isNullable, error };
    }
    return { kind: 'object', isNullable, fields: fieldsOf(type, nodes) };
  }

  const rootType = schema.getRootType(operation.operation);
  assert(isObjectType(rootType), 'the schema lacks a root type');
  const root = objectOf(rootType, /* isNullable */ true, [operation]);
  return { operation: operation.operation, root, fieldCount };
}

/**
 * Coerced variables in the form that graphql-js takes. It needs their `sources` only for a scalar
 * that has `coerceInputLiteral` and accepts lists or objects. `JSON` has `parseLiteral` instead.
 */
export function variableValuesOf(coerced: Variables): VariableValues {
  return { sources: NO_MEMBERS, coerced };
}

/** Throws `GraphQLError` if a condition is null. */
function isSkipped(selection: SelectionNode, variables: Variables): boolean {
  const values = variableValuesOf(variables);
  return (
    getDirectiveValues(GraphQLSkipDirective, selection, values)?.['if'] === true ||
    getDirectiveValues(GraphQLIncludeDirective, selection, values)?.['if'] === false
  );
}
