/** Reads one key for a field of the type `Entry`. A large value is read only if the field selects it. */
import type { ReplyOf } from '@kvstore/api';
import type { FieldInfo } from '../execution/plan.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import { selectedFieldsOf } from './asked-fields.ts';
import { orNull } from './or-null.ts';

const VALUE_FIELDS: ReadonlySet<string> = new Set(['value', 'text', 'json']);

/** Null if there is no such key. */
export function readEntry(
  args: Readonly<Record<string, unknown>>,
  context: GraphqlContext,
  info: FieldInfo,
): Promise<ReplyOf<'Get'> | null> {
  const needsValue = selectedFieldsOf(info).directFields.some((name) => VALUE_FIELDS.has(name));
  return orNull(context.run('Get', args, needsValue));
}
