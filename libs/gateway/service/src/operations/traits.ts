/** How the pipeline treats an operation differently from the others. Most operations have no traits. */
import type { RequestOf } from '@kvstore/api';
import type { Subject } from '../audit/subject.ts';
import type { HandlerName } from './operation.ts';

export interface OperationTraits {
  /**
   * Whether the input has a ticket in place of credentials, such as the `restore_ticket` with which
   * a caller tracks a restore that it has started. The handler must then check that ticket.
   */
  hasTicket?(input: object): boolean;
  /**
   * The operation waits for other clients, or scans any number of keys. So it is not logged as
   * slow, nor counted in the overall latency.
   */
  readonly isLongRunning?: boolean;
  /**
   * The handler reserves memory for its reply in `OperationContext.memory` while it reads. For
   * other reads, the pipeline does so once the reply is complete.
   */
  readonly reservesMemory?: boolean;
  readonly audit?: AuditTraits;
}

export interface AuditTraits {
  /** The operation name to record instead of the actual one. */
  readonly name?: string;
  /**
   * Whether the audit log counts the operation as administrative. By default, true if its route is
   * below `/api/v1/admin/`.
   */
  readonly isAdministrative?: boolean;
  /** Whether the audit log counts the operation as a read. By default, true if its HTTP method is GET. */
  readonly isRead?: boolean;
  /** The operation is recorded only if access is refused. */
  readonly isRoutine?: boolean;
  /**
   * For an operation on data, returns the fields of the audit record that say what was accessed. A
   * failed call has no `output`.
   */
  readonly subjectOf?: (input: object, output?: object) => Subject;
}

export type TraitsByOperation = { readonly [Name in HandlerName]?: OperationTraits };

export const coreTraits: TraitsByOperation = {
  Get: { reservesMemory: true },
  History: { reservesMemory: true },
  LeaseGet: { reservesMemory: true },
  List: { reservesMemory: true },
  ListAll: { audit: { name: 'List' } },
  LockAcquire: { isLongRunning: true },
  MemberCanStop: { isLongRunning: true },
  Revisions: { isLongRunning: true },
  WhoAmI: { audit: { isAdministrative: true } },
  BackupList: { hasTicket: (input) => Boolean((input as RequestOf<'BackupList'>).restore_ticket) },
};
