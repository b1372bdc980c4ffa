/** For tests: commands that change definitions and quotas. */
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  encodeQuotaLimits,
  folderQuotaId,
  quotaId,
  type QuotaLimits,
} from '@kvstore/features/quotas/apply';
import { assert } from '@kvstore/std';
import {
  type ChangeDefinitionCommand,
  type DefinitionChange,
  levelOfChange,
} from '../commands/change-definition.ts';
import type { DefinitionId } from './definition-table.ts';
import { type TestMachine, write } from '../machine.test-support.ts';
import type { DefinitionsResult } from '../queries/definitions.ts';
import { decodeResult } from '../queries/query.ts';

export function change(
  id: DefinitionId,
  what: DefinitionChange,
  ifVersion?: number,
): ChangeDefinitionCommand {
  const level = levelOfChange(DEFINITION_KINDS, { id, change: what });
  return { kind: 'change-definition', ...write, id, ifVersion, change: what, level };
}

/** A command that sets a quota, or deletes it if `limits` is omitted. */
export function quota(limits?: Partial<QuotaLimits>, namespace = 'default') {
  const body = limits && encodeQuotaLimits({ keys: undefined, bytes: undefined, ...limits });
  return change(quotaId(namespace), body ? { kind: 'set', body } : { kind: 'delete' });
}

/** The same for a quota of each folder below `prefix`. */
export function folderQuota(prefix: string, limits?: Partial<QuotaLimits>) {
  return change(folderQuotaId('default', prefix), quota(limits).change);
}

export function definitionsOf(
  { machine }: TestMachine,
  prefix: readonly string[],
  resumeAt?: Uint8Array,
): DefinitionsResult {
  const bytes = machine.query({ kind: 'definitions', prefix, resumeAt }, () => false);
  const result = decodeResult('definitions', bytes);
  assert('definitions' in result, 'definitions have no revision');
  return result;
}
