/**
 * A time series stores its samples in binary blocks, which are the values of ordinary keys. Callers
 * do not know about blocks, so these functions rephrase the rejection of a block write in terms of
 * samples. Other failures pass through unchanged.
 */
import type { Failure } from '@kvstore/contract';
import { NOT_INDEXABLE } from '@kvstore/service';

export function appendRefusal(name: string, refusal: Failure): Failure {
  const cause = jsonRuleOf(name, refusal);
  if (cause === undefined) return refusal;
  const hint = refusal.code === 'SCHEMA_VIOLATION' ? '' : ', which `kvstore index list` shows';
  return {
    ...refusal,
    detail: `Nothing was changed: ${cause}. Use another namespace, or a name outside its prefix${hint}.`,
  };
}

export function deletionRefusal(name: string, refusal: Failure): Failure {
  const limited = refusal.extra?.['reason'] === 'folder-quota' ? 'folder' : 'namespace';
  const cause =
    refusal.code === 'QUOTA_EXCEEDED'
      ? `the quota of the ${limited} has no room for its new encoding`
      : jsonRuleOf(name, refusal);
  if (cause === undefined) return refusal;
  return {
    ...refusal,
    detail: `Nothing was changed: deleting a part of a block rewrites the rest, but ${cause}. Delete whole UTC hours, which writes nothing.`,
  };
}

/**
 * Describes the schema or index that refused a block for not being JSON. Returns undefined for
 * other failures.
 */
function jsonRuleOf(name: string, { code, extra }: Failure): string | undefined {
  const covers = `covers the series ${JSON.stringify(name)}, and samples are not stored as JSON`;
  if (code === 'SCHEMA_VIOLATION')
    return `the schema of ${JSON.stringify(extra?.['prefix'])} ${covers}`;
  return extra?.['reason'] === NOT_INDEXABLE ? `an index of JSON fields ${covers}` : undefined;
}
