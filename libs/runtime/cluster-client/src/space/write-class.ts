/** Says what each command does to the disk, which decides whether a full store admits it (ADR 48). */
import { WriteClass } from '@kvstore/contract';
import type { DefinitionKinds, EncodableCommand } from '@kvstore/state-machine';
import { assertNever } from '@kvstore/std';
import type { RequestStep } from '../kv-cluster.ts';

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
    case 'transaction':
    case 'nested-transaction':
      if (command.allowance === 'releases') return WriteClass.essential;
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
    case 'lease-grant':
    case 'lease-import':
    case 'upload-begin':
    case 'upload-chunk':
    case 'put-upload':
    case 'advance-revision':
    case 'skip-ahead':
    case 'mirror-apply':
    case 'active-active':
      return WriteClass.growing;
    default:
      return assertNever(command);
  }
}

function storesValues({ success, failure }: Branch): boolean {
  return [...success, ...failure].some((step) =>
    step.kind === 'branch' ? storesValues(step) : step.kind === 'put' || step.kind === 'add',
  );
}
