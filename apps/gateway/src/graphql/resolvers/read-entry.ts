/** Reads one key for a field of the type `Entry`. A large value is read only if the field selects it. */
import type { ReplyOf } from '@kvstore/api';
import { FailureException } from '@kvstore/contract';
import type { FieldInfo } from '../execution/plan.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { fieldsBelow } from './connection.ts';

export const VALUE_FIELDS: ReadonlySet<string> = new Set(['value', 'text']);

/** Null if there is no such key. */
export async function readEntry(
  args: Readonly<Record<string, unknown>>,
  context: GraphqlContext,
  info: FieldInfo,
): Promise<ReplyOf<'Get'> | null> {
  const needsValue = fieldsBelow(info).some((name) => VALUE_FIELDS.has(name));
  try {
    return await context.run('Get', args, needsValue);
  } catch (error) {
    if (error instanceof FailureException && error.failure.code === 'KEY_NOT_FOUND') return null;
    throw error;
  }
}
