/** Schemas and indexes refuse the blocks of an append. Its caller has sent samples, and knows of no block. */
import type { Failure } from '@kvstore/contract';
import { NOT_INDEXABLE } from '@kvstore/service';

/** Any other failure stays as it is. */
export function appendRefusal(name: string, refusal: Failure): Failure {
  const { code, extra } = refusal;
  const because = (rule: string, remedy: string): Failure => ({
    ...refusal,
    detail: `Nothing was changed: ${rule} covers the series ${JSON.stringify(name)}, and samples are not stored as JSON. Use another namespace, or a name outside its prefix${remedy}.`,
  });
  if (code === 'SCHEMA_VIOLATION') {
    return because(`the schema of ${JSON.stringify(extra?.['prefix'])}`, '');
  }
  return extra?.['reason'] === NOT_INDEXABLE
    ? because('an index of JSON fields', ', which `kvstore index list` shows')
    : refusal;
}
