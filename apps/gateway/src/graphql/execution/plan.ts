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
  getNullableType,
  type GraphQLField,
  type GraphQLLeafType,
  type GraphQLObjectType,
  type GraphQLOutputType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  type OperationDefinitionNode,
  type OperationTypeNode,
  SchemaMetaFieldDef,
  TypeMetaFieldDef,
  TypeNameMetaFieldDef,
} from 'graphql';
import { collectFields, collectSubfields } from 'graphql/execution/collectFields.js';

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

/**
 * The selected fields of one object, by alias or name. A field that is selected several times has
 * several nodes.
 */
type FieldNodesByName = ReadonlyMap<string, readonly FieldNode[]>;

/** An error with its stack counts as this many fields in `Plan.fieldCount`. */
const FIELDS_PER_ERROR = 8;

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

  function fieldsOf(parentType: GraphQLObjectType, collected: FieldNodesByName): PlannedField[] {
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
    return objectOf(objectType, isNullable, () =>
      collectSubfields(schema, fragments, variables, objectType, nodes),
    );
  }

  function objectOf(
    type: GraphQLObjectType,
    isNullable: boolean,
    collect: () => FieldNodesByName,
  ): ObjectShape {
    let collected: FieldNodesByName;
    try {
      collected = collect();
    } catch (error) {
      fieldCount += FIELDS_PER_ERROR;
      return { kind: 'invalid', isNullable, error };
    }
    return { kind: 'object', isNullable, fields: fieldsOf(type, collected) };
  }

  const rootType = schema.getRootType(operation.operation);
  assert(isObjectType(rootType), 'the schema lacks a root type');
  const root = objectOf(rootType, /* isNullable */ true, () =>
    collectFields(schema, fragments, variables, rootType, operation.selectionSet),
  );
  return { operation: operation.operation, root, fieldCount };
}
