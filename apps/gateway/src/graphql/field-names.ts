/** Spells the fields that a failure names as the GraphQL schema does. */
import type { Failure } from '@kvstore/contract';
import { spell } from '@kvstore/std';
import { type ASTNode, Kind } from 'graphql';

/** A connection has other names for the fields of a page. */
const CONNECTION_ARGUMENTS = new Map([
  ['limit', 'first'],
  ['cursor', 'after'],
]);
/** GraphQL has no argument for `keys_only`, but derives it from the selection. */
const KEYS_ONLY = 'a selection of only id, namespace, key, version and modRevision';

/** `node` is the field of the GraphQL document that failed. */
export function withGraphqlNames(failure: Failure, node: ASTNode | undefined): Failure {
  const { sentence, detail, extra } = failure;
  const given = node?.kind === Kind.FIELD ? node.arguments : undefined;
  const nameOf = (field: string): string => {
    if (field === 'keys_only') return KEYS_ONLY;
    const alias = given?.find(({ name }) => name.value === CONNECTION_ARGUMENTS.get(field));
    return alias?.name.value ?? field.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
  };
  const field = extra?.['field'];
  return {
    ...failure,
    // A copy of a failure with another detail still has the sentence of the original.
    ...(sentence !== undefined &&
      spell(sentence) === detail && { detail: spell(sentence, nameOf) }),
    ...(typeof field === 'string' && { extra: { ...extra, field: nameOf(field) } }),
  };
}
