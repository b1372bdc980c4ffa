/**
 * The documents of graphql-codegen, gql.tada and graphql-tag: their types, and their text. The
 * client imports no GraphQL library, so it prints the nodes of executable documents itself.
 */
import { describeValue, invalid, typeOf } from '../../model/checks.ts';

/** A syntax tree, or a `String` object. `__apiType` exists only as a type. */
export type TypedDocument<Data = unknown, Variables = never> = object & {
  readonly __apiType?: ((variables: Variables) => Data) | undefined;
};

/** The type of an event in the results of a document, whatever the alias of `watch`. */
export type EventOf<Data> = Extract<
  Data[keyof Data],
  { readonly events: readonly unknown[] }
>['events'][number];

interface Node {
  readonly kind: string;
  readonly [member: string]: unknown;
}

export function textOf(document: unknown): string {
  if (typeOf(document) === 'String') return String(document);
  if ((document as Node | undefined)?.kind === 'Document') return print(document as Node);
  throw invalid(`query must be a string or a GraphQL document, not ${describeValue(document)}`);
}

function print(node: Node): string {
  /** Prints a member, which is a node or a list of them. An absent or empty one gives nothing. */
  const part = (member: string, before = '', after = ''): string => {
    const text = ([node[member] ?? []].flat() as Node[]).map(print).join(' ');
    return text && before + text + after;
  };
  const [name, directives] = [part('name'), part('directives', ' ')];
  const selections = directives + part('selectionSet', ' ');
  switch (node.kind) {
    case 'Document':
      return part('definitions');
    case 'OperationDefinition':
      return `${node['operation'] as string} ${name}${part('variableDefinitions', '(', ')')}${selections}`;
    case 'VariableDefinition':
      return `${part('variable')}: ${part('type')}${part('defaultValue', ' = ')}${directives}`;
    case 'SelectionSet':
      return `{ ${part('selections')} }`;
    case 'Field':
      return part('alias', '', ': ') + name + part('arguments', '(', ')') + selections;
    case 'FragmentDefinition':
      return `fragment ${name} on ${part('typeCondition')}${selections}`;
    case 'FragmentSpread':
    case 'InlineFragment':
      return `...${name}${part('typeCondition', ' on ')}${selections}`;
    case 'Directive':
      return `@${name}${part('arguments', '(', ')')}`;
    case 'Argument':
    case 'ObjectField':
      return `${name}: ${part('value')}`;
    case 'Variable':
      return `$${name}`;
    case 'NamedType':
      return name;
    case 'NonNullType':
      return `${part('type')}!`;
    case 'ListType':
    case 'ListValue':
      return `[${part('type')}${part('values')}]`;
    case 'ObjectValue':
      return `{${part('fields')}}`;
    case 'NullValue':
      return 'null';
    case 'StringValue':
      return JSON.stringify(node['value']);
    case 'Name':
    case 'IntValue':
    case 'FloatValue':
    case 'BooleanValue':
    case 'EnumValue':
      return `${node['value'] as string | boolean}`;
    default:
      throw invalid(`query must have only operations and fragments, not a ${node.kind}`);
  }
}
