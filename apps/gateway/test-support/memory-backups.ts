/**
 * Fake backups for tests of the protocol edges. A backup completes before its request is answered,
 * and exists only as a list entry.
 */
import type {
  BackupEntry,
  BackupReport,
  BackupRequest,
  BackupTrouble,
  RestoreRequest,
  RestoreState,
} from '@kvstore/contract';

const BYTES = 1_000;

export class MemoryBackups {
  #backups: readonly BackupEntry[] = [];
  #restore: RestoreState | undefined;

  answer(request: BackupRequest, nowMs: number, revision: number): BackupReport {
    const time = new Date(nowMs).toISOString();
    let [trouble, refused]: (BackupTrouble | undefined)[] = [];
    let preview: RestoreState | undefined;
    if (request.kind === 'restore' || request.kind === 'restore-preview') {
      const { prefix, replace } = request;
      // In this fake, a prefix matches no keys.
      const isEmpty = revision === 0 || prefix !== undefined;
      if (!isEmpty && !replace)
        refused = { code: 'NOT_EMPTY', message: 'there are keys', remedy: 'Say replace.' };
      else if (request.kind === 'restore') this.#restore = doneOf(request, time);
      else preview = doneOf(request, time);
    } else if (request.kind === 'make') {
      const id = `${time.slice(0, 19).replaceAll(/[-:]/g, '')}Z-${revision}`;
      const made = { id, time, revision, bytes: BYTES, isEncrypted: true, verifiedAt: undefined };
      this.#backups = [made, ...this.#backups];
    } else if (request.kind === 'verify') {
      const { id } = request;
      if (this.#backups.every((each) => each.id !== id)) {
        trouble = { code: 'NOT_FOUND', message: `there is no ${id}`, remedy: 'List the backups.' };
      }
      this.#backups = this.#backups.map((each) =>
        each.id === id ? { ...each, verifiedAt: time } : each,
      );
    }
    return {
      kind: 'backups',
      target: '/backups',
      backups: this.#backups,
      running: undefined,
      nextAt: undefined,
      archiveLagMs: 0,
      trouble,
      restore: this.#restore,
      preview,
      unfinishedRestores:
        request.kind === 'restore-cancel' && !request.accepts
          ? ['A restore was not finished.']
          : [],
      refused,
      isVerifyingAll: request.kind === 'verify-all',
    };
  }
}

/** Builds a completed restore that echoes the request. */
function doneOf({ from = '', backup = '', ...point }: RestoreRequest, time: string): RestoreState {
  const source = { clusterId: from, cluster: point.namespace ?? '', backup };
  return {
    since: time,
    phase: 'done',
    done: 3,
    of: 3,
    keys: 3,
    writtenKeys: 2,
    deletedKeys: 1,
    expiredKeys: 2,
    leasedKeys: 1,
    source: { ...source, revision: point.revision ?? 0, time: point.time ?? time },
    newRevision: 9,
    ticketHash: point.ticketHash,
    trouble: undefined,
  };
}
