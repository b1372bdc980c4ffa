/**
 * Limits how much input a document can generate by using one variable many times: each use becomes
 * a copy in a request to the store. The fields of a mutation run one after another, so the limit
 * applies to each field separately. All other fields share one limit.
 */
import { refuse } from '@kvstore/contract';
import {
  type ASTNode,
  type DocumentNode,
  type GraphQLSchema,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import type { Variables } from './plan.ts';

const REPEATED_BYTES_MAX = 8 * 1024 * 1024;
/** The overhead counted for each field and list item, in addition to its text. */
const ITEM_BYTES = 16;

/**
 * Returns a function that checks a request's coerced variables, and throws `FailureException` if
 * their copies exceed the limit.
 */
export function createRepetitionCheck(
  schema: GraphQLSchema,
  syntax: DocumentNode,
): (variables: Variables) => void {
  const scopes = usesByScope(schema, syntax)
    .map((uses) => [...uses].filter(([, count]) => count > 1))
    .filter((repeated) => repeated.length > 0);
  return (variables) => {
    for (const repeated of scopes) {
      let bytes = 0;
      for (const [name, count] of repeated) {
        bytes += (count - 1) * sizeOf(variables[name]);
        if (bytes <= REPEATED_BYTES_MAX) continue;
        refuse(
          `The document uses $${name} ${count} times, and its variables are too large for that: their copies have ${bytes} bytes, the limit is ${REPEATED_BYTES_MAX}. Send several requests.`,
        );
      }
    }
  };
}

/**
 * Counts the uses of each variable per scope. Each root field of a mutation is a scope, and the
 * rest of the document is another.
 */
function usesByScope(schema: GraphQLSchema, syntax: DocumentNode): ReadonlyMap<string, number>[] {
  const scopes = new Map<ASTNode, Map<string, number>>();
  const types = new TypeInfo(schema);
  let scope: ASTNode = syntax;
  const visitor = visitWithTypeInfo(types, {
    // Returning false skips the node, so that the declaration of a variable does not count as a
    // use.
    VariableDefinition: () => false,
    Field(field) {
      scope = types.getParentType() === schema.getMutationType() ? field : syntax;
    },
    Variable({ name }) {
      const uses = scopes.get(scope) ?? new Map<string, number>();
      uses.set(name.value, (uses.get(name.value) ?? 0) + 1);
      scopes.set(scope, uses);
    },
  });
  visit(syntax, visitor);
  return [...scopes.values()];
}

function sizeOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  return Object.values(value).reduce<number>((sum, each) => sum + ITEM_BYTES + sizeOf(each), 0);
}
