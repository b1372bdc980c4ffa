/** Says what each command does to the disk, which decides whether a full store admits it (ADR 48). */
import { WriteClass } from '@kvstore/contract';
import {
  decodeMirrorItems,
  type DefinitionKinds,
  type EncodableCommand,
  type TransactionCommand,
} from '@kvstore/state-machine';
import { assertNever, DecodeError } from '@kvstore/std';
import type { RequestStep } from '../kv-cluster.ts';

const LOCK_VALUE_BYTES_MAX = 256;

interface Branch {
  readonly success: readonly Step[];
  readonly failure: readonly Step[];
}
type Step =
  | { readonly kind: 'put' | 'add' | 'delete' | 'get' | 'range' }
  | ({ readonly kind: 'branch' } & Branch);

export function writeClassOf(
  command: EncodableCommand & RequestStep,
  kinds: DefinitionKinds,
): WriteClass {
  switch (command.kind) {
    case 'delete':
    case 'delete-range':
      return WriteClass.deleting;
    // A worker needs a lease and a lock before it can drain its queue.
    case 'lease-grant':
      return WriteClass.deleting;
    // It stores nothing, and a full restore that only deletes begins with it.
    case 'skip-ahead':
      return WriteClass.deleting;
    case 'mirror-apply':
      return copiesData(command.items) ? WriteClass.growing : WriteClass.deleting;
    case 'transaction':
    case 'nested-transaction':
      if (command.allowance === 'releases') return WriteClass.essential;
      if (command.freesWhatItStores === true) return WriteClass.deleting;
      if (command.kind === 'transaction' && takesLock(command)) return WriteClass.deleting;
      return storesValues(command) ? WriteClass.growing : WriteClass.deleting;
    case 'change-definition':
      return command.change.kind === 'set' && kinds.byName(command.id.kind).addsData === true
        ? WriteClass.growing
        : WriteClass.essential;
    case 'register-session':
    case 'keep-alive':
    case 'raise-level':
    case 'lease-keep-alive':
    case 'lease-revoke':
    case 'compact':
    case 'mark-compacted':
    case 'set-retention':
    case 'set-work-limit':
    case 'set-access':
    case 'upload-discard':
    case 'mirror-control':
      return WriteClass.essential;
    // A new time to live stores the value again.
    case 'set-ttl':
    case 'put':
    case 'patch':
    case 'lease-import':
    case 'upload-begin':
    case 'upload-chunk':
    case 'put-upload':
    case 'advance-revision':
    case 'active-active':
      return WriteClass.growing;
    default:
      return assertNever(command);
  }
}

/** Whether it only creates one small key, which ends with a lease. */
function takesLock({ compares, success, failure }: Omit<TransactionCommand, 'digest'>): boolean {
  const [put] = success;
  if (success.length !== 1 || put?.kind !== 'put' || put.lease === undefined) return false;
  const isSmall = put.value.length <= LOCK_VALUE_BYTES_MAX && put.uploaded === undefined;
  const isCreation = compares.some(({ target, operand }) => target === 'exists' && operand === 0);
  return isSmall && isCreation && !storesValues({ success: [], failure });
}

/** The items come from another store. Apply refuses those that cannot be decoded. */
function copiesData(items: Uint8Array): boolean {
  try {
    return decodeMirrorItems(items).some((item) =>
      item.kind === 'definition'
        ? item.body !== undefined
        : ['put', 'put-chunks', 'chunk'].includes(item.kind),
    );
  } catch (error) {
    if (error instanceof DecodeError) return true;
    throw error;
  }
}

function storesValues({ success, failure }: Branch): boolean {
  return [...success, ...failure].some((step) =>
    step.kind === 'branch' ? storesValues(step) : step.kind === 'put' || step.kind === 'add',
  );
}
