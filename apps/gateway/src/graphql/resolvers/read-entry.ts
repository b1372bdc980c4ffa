/** Reads one key for a field of the type `Entry`. A large value is read only if the field selects it. */
import type { ReplyOf } from '@kvstore/api';
import { type Failure, FailureException, orThrow } from '@kvstore/contract';
import { readKeptVersion } from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import type { FieldInfo } from '../execution/plan.ts';
import type { GraphqlContext } from '../graphql-context.ts';
import type { RequestFields } from '../messages.ts';
import { selectedFieldsOf } from './asked-fields.ts';
import { orNull } from './or-null.ts';

const VALUE_FIELDS: ReadonlySet<string> = new Set(['value', 'text', 'json']);

/** Null if there is no such key. */
export function readEntry(
  args: RequestFields<'Get'>,
  context: GraphqlContext,
  info: FieldInfo,
): Promise<ReplyOf<'Get'> | null> {
  return orNull(context.run('Get', args, selectsValue(info)));
}

/** Reads the version that `args.revision` wrote, even if history has passed that revision. */
export function readVersion(
  args: RequestFields<'Get'> & { readonly revision: number },
  context: GraphqlContext,
  info: FieldInfo,
): Promise<ReplyOf<'Get'> | null> {
  const reading = readKeptVersion<ReplyOf<'Get'>>(
    args.revision as Revision,
    (revision) => context.run('Get', { ...args, revision }, selectsValue(info)).catch(failureOf),
    (entry) => entry.mod_revision ?? 0,
  );
  return orNull(reading.then(orThrow));
}

function selectsValue(info: FieldInfo): boolean {
  return selectedFieldsOf(info).directFields.some((name) => VALUE_FIELDS.has(name));
}

function failureOf(error: unknown): Failure {
  if (error instanceof FailureException) return error.failure;
  throw error;
}
