/** The root fields of the published GraphQL schema, with their arguments as fields that can be varied. */
import {
  getNamedType,
  getNullableType,
  type GraphQLType,
  isEnumType,
  isInputObjectType,
  isListType,
  type FieldNode,
  type OperationDefinitionNode,
  parse,
  validate,
  valueFromASTUntyped,
} from 'graphql';
import { fields as samples } from '../../../apps/gateway/test/access/operations.ts';
import { documentOf, type Input, schema } from '../../support/workloads/graphql-documents.ts';
import { type HttpRequest, jsonOf, withBase64 } from './encoding.ts';
import type { Field, Message } from './variants.ts';

const KINDS: Readonly<Record<string, Field['kind']>> = {
  Int: 'integer',
  BigInt: 'integer',
  Float: 'double',
  Boolean: 'bool',
  Bytes: 'bytes',
};

interface RootField {
  /** The operation that serves the field. */
  readonly name: string;
  readonly fields: readonly Field[];
  readonly example: Message;
  readonly requestOf: (variables: Message) => HttpRequest;
}

export function rootFields(): RootField[] {
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  return roots.flatMap((root) =>
    Object.values(root?.getFields() ?? {}).map((field) => {
      const isStream = root === schema.getSubscriptionType();
      const [name, call] = samples[field.name] ?? [isStream ? 'Watch' : field.name, field.name];
      const fields = field.args.map(fieldOf);
      const requestOf = (variables: Message): HttpRequest => ({
        method: 'POST',
        path: '/graphql',
        body: jsonOf({
          query: documentOf(field, variables),
          variables: withBase64(fields, variables),
        }),
        ...(isStream && { accept: 'text/event-stream' }),
      });
      const example = argumentsOf(call);
      // With an invalid document, no variant would reach the resolver.
      expect(validate(schema, parse(documentOf(field, example)))).toEqual([]);
      return { name, fields, example, requestOf };
    }),
  );
}

function argumentsOf(call: string): Message {
  const operation = parse(`{ ${call} }`).definitions[0] as OperationDefinitionNode;
  const given = (operation.selectionSet.selections[0] as FieldNode).arguments ?? [];
  return Object.fromEntries(
    given.map(({ name, value }) => [name.value, valueFromASTUntyped(value)]),
  );
}

function fieldOf({ name, type }: Input): Field {
  const named = getNamedType(type);
  const choices = isEnumType(named) ? named.getValues() : [];
  return {
    name,
    number: 0,
    kind: kindOf(type),
    isList: isListType(getNullableType(type)),
    choices: new Map(choices.map((each, i) => [each.name, i])),
    fields: isInputObjectType(named) ? Object.values(named.getFields()).map(fieldOf) : [],
  };
}

function kindOf(type: GraphQLType): Field['kind'] {
  const named = getNamedType(type);
  if (isEnumType(named)) return 'enum';
  return isInputObjectType(named) ? 'message' : (KINDS[named.name] ?? 'text');
}
