/**
 * Translates the field names in a validation error for GraphQL users. All protocols share one
 * validation, whose messages use the names of the gRPC API: `min_revision` instead of
 * `minRevision`, and `limit` instead of `first`.
 */
import { type ASTNode, Kind } from 'graphql';

/** A fixed list, because a message may also quote the user's text, which must stay unchanged. */
const SNAKE_CASE_FIELDS =
  /\b(age_seconds|ttl_seconds|retention_seconds|time_ms|keep_ttl|if_version|group_by|lease_only|only_namespace|(min|from|mod)_revision|mod_revision(_not)?_in)\b/g;

/** `node` is the field of the GraphQL document that failed. */
export function withGraphqlNames(detail: string, node: ASTNode | undefined): string {
  if (!detail.startsWith('The field ')) return detail;
  const hasFirst =
    node?.kind === Kind.FIELD && node.arguments?.some(({ name }) => name.value === 'first');
  return detail
    .replace(/^The field limit /, hasFirst ? 'The field first ' : 'The field limit ')
    .replace('needs keys_only', 'allows selecting only id, namespace, key, version and modRevision')
    .replace(SNAKE_CASE_FIELDS, camelCase);
}

function camelCase(name: string): string {
  return name.replace(/_(.)/g, (_match, letter: string) => letter.toUpperCase());
}
