/**
 * A slow and simple model of the state machine, with plain maps and arrays. Every opening entry
 * extends every session, and every entry checks everything that can expire. The limit on how much
 * one entry removes is left out, so tests must stay below it.
 */
import { compareBytes, encodeUtf8, type LogTimeMs, type Revision } from '@kvstore/std';
import type { Batch, Command } from './commands/command.ts';
import type { AdvanceRevisionCommand } from './commands/advance-revision.ts';
import type { CompactCommand } from './commands/compact.ts';
import type { DeleteCommand } from './commands/delete.ts';
import type { LeaseGrantCommand } from './commands/lease-grant.ts';
import type { LeaseKeepAliveCommand } from './commands/lease-keep-alive.ts';
import type { LeaseRevokeCommand } from './commands/lease-revoke.ts';
import type { PutCommand } from './commands/put.ts';
import type { PutUploadCommand } from './commands/put-upload.ts';
import type { SetRetentionCommand } from './commands/set-retention.ts';
import type { SetTtlCommand } from './commands/set-ttl.ts';
import type { UploadBeginCommand } from './commands/upload-begin.ts';
import type { UploadChunkCommand } from './commands/upload-chunk.ts';
import type { UploadDiscardCommand } from './commands/upload-discard.ts';
import type { Condition } from './commands/write.ts';
import { hex } from './keys/memory-store.test-support.ts';
import type { BatchOutcome, Outcome } from './outcomes/outcome.ts';
import type { AppliedEntry } from './state-machine.ts';

export interface ModelValue {
  readonly revision: number;
  readonly command: PutCommand | undefined;
  readonly version: number;
  readonly createRevision: number;
  readonly createdAt: number;
  readonly updatedAt: number;
  readonly expiresAt: number | undefined;
  readonly lease: number | undefined;
}

type Change = Pick<ModelValue, 'revision' | 'updatedAt'>;

interface ModelLease {
  readonly namespace: string;
  readonly ttlMs: number;
  expiresAt: number;
}

type RetentionCommand = CompactCommand | SetRetentionCommand | AdvanceRevisionCommand;

type LeaseCommand = LeaseGrantCommand | LeaseKeepAliveCommand | LeaseRevokeCommand;

type UploadCommand = UploadBeginCommand | UploadChunkCommand | UploadDiscardCommand;

interface ModelUpload {
  readonly namespace: string;
  readonly chunks: Uint8Array[];
  endsAt: number;
}

interface ModelKey {
  readonly namespace: string;
  readonly key: Uint8Array;
  readonly versions: ModelValue[];
}

interface ModelSession {
  readonly ttlMs: number;
  expiresAt: number;
  doneBelow: number;
  readonly outcomes: Map<number, BatchOutcome>;
}

const DAY_MS = 86_400_000;
/**
 * The lifetimes of idempotency keys from feature level 4 on. Every other key that the tests use is
 * remembered for a day.
 */
const KEY_LIVES_MS = new Map([
  ['x;ttl=1m', 60_000],
  [';ttl=2h', 7_200_000],
]);

export class Model {
  revision = 0;
  logTime = 0;
  readonly keys = new Map<string, ModelKey>();
  readonly sessions = new Map<number, ModelSession>();
  readonly leases = new Map<number, ModelLease>();
  index = 0;
  granted = 0;
  /** A large value is like a small one, except that its bytes are uploaded first. */
  readonly uploads = new Map<number, ModelUpload>();
  begun = 0;
  level = 1;
  /** The oldest revision that can be read. */
  oldest = 0;
  rule = { ageMs: DAY_MS, revisions: 1_000_000 };
  /** Revisions that an empty store moved ahead to. */
  readonly advances: Change[] = [];
  readonly remembered = new Map<string, { digest: number; outcome: Outcome; expiresAt: number }>();

  apply(entry: AppliedEntry): BatchOutcome[] {
    const before = this.logTime;
    this.logTime = Math.max(this.logTime, entry.stamp ?? 0);
    this.index = entry.index;
    this.granted = 0;
    this.begun = 0;
    if (entry.opening) {
      for (const each of [...this.sessions.values(), ...this.leases.values()]) {
        const atLeast = this.logTime + Math.min(each.ttlMs, 5000);
        each.expiresAt = Math.max(each.expiresAt, atLeast);
      }
    }
    this.expire();
    const isTime = Math.floor(before / 10_000) < Math.floor(this.logTime / 10_000);
    if (isTime && this.level >= 3) this.applyRule();
    let position = 0;
    return entry.batches.map((batch) => {
      const outcome = this.applyBatch(batch, entry.index * 1024 + position);
      position += batch.commands.length;
      return outcome;
    });
  }

  expire(): void {
    const ended = [...this.leases].filter(([, { expiresAt }]) => expiresAt <= this.logTime);
    ended.sort(([a, one], [b, other]) => one.expiresAt - other.expiresAt || a - b);
    for (const [id] of ended) this.endLease(id);
    const due = [...this.keys.values()].filter((each) => {
      const end = newest(each)?.expiresAt;
      return end !== undefined && end <= this.logTime;
    });
    const end = (key: ModelKey): number => newest(key)?.expiresAt as number;
    due.sort((a, b) => {
      const byNamespace = compareBytes(encodeUtf8(a.namespace), encodeUtf8(b.namespace));
      return end(a) - end(b) || byNamespace || compareBytes(a.key, b.key);
    });
    for (const key of due) this.remove(key);
    for (const [id, session] of this.sessions) {
      if (session.expiresAt <= this.logTime) this.sessions.delete(id);
    }
    for (const [id, { endsAt }] of this.uploads) {
      if (endsAt <= this.logTime) this.uploads.delete(id);
    }
    for (const [id, { expiresAt }] of this.remembered) {
      if (expiresAt <= this.logTime) this.remembered.delete(id);
    }
  }

  applyBatch(batch: Batch, firstSession: number): BatchOutcome {
    const { batchNo } = batch;
    if (batch.session === 0) {
      const outcomes = batch.commands.map((command, i) =>
        command.kind === 'register-session'
          ? this.applyCommand(command, firstSession + i)
          : this.rejected(1, 'only a registration needs no session'),
      );
      return { kind: 'applied', outcomes };
    }
    const session = this.sessions.get(batch.session);
    if (session === undefined) return { kind: 'session-expired' };
    if (batchNo < session.doneBelow) return { kind: 'stale' };
    const seen = session.outcomes.get(batchNo);
    if (seen !== undefined) return seen;
    const doneBelow = Math.max(session.doneBelow, Math.min(batchNo, batch.doneBelow));
    if (batchNo - doneBelow >= 4096) return { kind: 'window-exceeded' };
    const outcomes = batch.commands.map((each, i) => this.applyCommand(each, firstSession + i));
    const outcome: BatchOutcome = { kind: 'applied', outcomes };
    session.outcomes.set(batchNo, outcome);
    session.doneBelow = doneBelow;
    for (const no of session.outcomes.keys()) if (no < doneBelow) session.outcomes.delete(no);
    session.expiresAt = Math.max(session.expiresAt, this.logTime + session.ttlMs);
    return outcome;
  }

  applyCommand(command: Command, newSession: number): Outcome {
    switch (command.kind) {
      case 'register-session':
        this.sessions.set(newSession, {
          ttlMs: command.ttlMs,
          expiresAt: this.logTime + command.ttlMs,
          doneBelow: 1,
          outcomes: new Map(),
        });
        return { kind: 'session-registered', session: newSession };
      case 'keep-alive':
        return { kind: 'kept-alive' };
      case 'malformed':
        return this.rejected(1, command.reason);
      case 'compact':
      case 'set-retention':
      case 'advance-revision':
        return this.applyRetention(command);
      case 'raise-level':
        this.level = command.level;
        return { kind: 'level-raised', level: command.level };
      case 'lease-grant':
      case 'lease-keep-alive':
      case 'lease-revoke':
        return this.applyLease(command);
      case 'upload-begin':
      case 'upload-chunk':
      case 'upload-discard':
        return this.applyUpload(command);
      case 'put':
      case 'put-upload':
      case 'set-ttl':
      case 'delete':
        return this.applyOnce(command);
      default:
        throw new Error(`the model has no ${command.kind}`);
    }
  }

  applyRetention(command: RetentionCommand): Outcome {
    if (command.kind === 'advance-revision') {
      const { to } = command;
      if (to <= this.revision) {
        const detail = `revision ${to} is not above the present one, ${this.revision}`;
        return this.rejected(1, detail);
      }
      const leased = [...this.keys.values()].filter((key) => newest(key)?.lease !== undefined);
      const keys = this.statistics.keys - (this.level < 8 ? 0 : leased.length);
      if (keys > 0) return this.rejected(11, `the store is not empty (keys: ${keys})`);
      this.advances.push({ revision: to, updatedAt: this.logTime });
      this.revision = to;
      this.oldest = to;
      return this.retained;
    }
    if (command.kind === 'compact') {
      const { revision: asked } = command;
      if (asked > this.revision) {
        const detail = `revision ${asked} is above the present one, ${this.revision}`;
        return this.rejected(1, detail);
      }
      this.compact(asked);
    } else {
      this.rule = { ageMs: command.ageMs, revisions: command.revisions };
      this.applyRule();
    }
    return this.retained;
  }

  get retained(): Outcome {
    const oldest = this.oldest as Revision;
    const came = this.changes.find(({ revision }) => revision === oldest);
    const oldestAt = (came?.updatedAt ?? 0) as LogTimeMs;
    const revision = this.revision as Revision;
    return { kind: 'retained', revision, oldest, oldestAt, ...this.rule };
  }

  applyRule(): void {
    const { ageMs, revisions } = this.rule;
    if (ageMs > 0) this.compact(this.presentAt(this.logTime - ageMs) - (this.level < 17 ? 0 : 1));
    if (revisions > 0) this.compact(this.revision - revisions);
  }

  compact(oldest: number): void {
    const allowed = Math.min(oldest, this.presentAt(this.logTime - 120_000));
    this.oldest = Math.max(this.oldest, allowed);
  }

  presentAt(time: number): number {
    const came = this.changes.filter(({ updatedAt }) => updatedAt <= time);
    return Math.max(0, ...came.map(({ revision }) => revision));
  }

  get changes(): readonly Change[] {
    const written = [...this.keys.values()].flatMap(({ versions }) => versions);
    return [...written, ...this.advances];
  }

  applyLease(command: LeaseCommand): Outcome {
    if (command.kind === 'lease-grant') {
      const id = this.index * 1024 + this.granted++;
      const { namespace, ttlMs } = command;
      const expiresAt = (this.logTime + ttlMs) as LogTimeMs;
      this.leases.set(id, { namespace, ttlMs, expiresAt });
      return { kind: 'leased', lease: id, ttlMs, expiresAt };
    }
    const id = Number(command.lease);
    const lease = this.leases.get(id);
    if (lease?.namespace !== command.namespace) return this.noLease();
    if (command.kind === 'lease-revoke') {
      const deleted = this.endLease(id);
      return { kind: 'lease-revoked', revision: this.revision as Revision, deleted };
    }
    lease.expiresAt = this.logTime + lease.ttlMs;
    const expiresAt = lease.expiresAt as LogTimeMs;
    return { kind: 'leased', lease: id, ttlMs: lease.ttlMs, expiresAt };
  }

  applyUpload(command: UploadCommand): Outcome {
    if (command.kind === 'upload-begin') {
      const id = this.index * 1024 + this.begun++;
      const { namespace } = command;
      this.uploads.set(id, { namespace, chunks: [], endsAt: this.logTime + 3_600_000 });
      return { kind: 'upload', upload: id, chunks: 0, bytes: 0 };
    }
    const { upload: id, namespace } = command;
    const found = this.uploads.get(id);
    const upload = found?.namespace === namespace ? found : undefined;
    if (command.kind === 'upload-discard') {
      if (upload !== undefined) this.uploads.delete(id);
      return { kind: 'upload', upload: id, chunks: 0, bytes: 0 };
    }
    if (upload === undefined) return this.noUpload();
    if (command.n === upload.chunks.length) {
      upload.chunks.push(command.bytes);
      upload.endsAt = this.logTime + 3_600_000;
    }
    const bytes = joined(upload.chunks).length;
    return { kind: 'upload', upload: id, chunks: upload.chunks.length, bytes };
  }

  noUpload(): Outcome {
    return this.rejected(9, 'there is no such upload any more');
  }

  /** Consumes the upload, and returns its value. */
  take({
    chunks: { upload: id, count, bytes },
    namespace,
  }: PutUploadCommand): Uint8Array | Outcome {
    const upload = this.uploads.get(id);
    if (upload?.namespace !== namespace) return this.noUpload();
    const value = joined(upload.chunks);
    if (upload.chunks.length !== count || value.length !== bytes || count === 0) {
      const has = `${upload.chunks.length} chunks with ${value.length} bytes`;
      return this.rejected(1, `the upload has ${has}`);
    }
    this.uploads.delete(id);
    return value;
  }

  /** Removes the lease and all its keys in one revision. */
  endLease(id: number): number {
    this.leases.delete(id);
    const keys = [...this.keys.values()].filter((key) => newest(key)?.lease === id);
    const revision = this.revision + 1;
    for (const key of keys) {
      this.revision = revision - 1;
      this.remove(key);
    }
    return keys.length;
  }

  noLease(): Outcome {
    return this.rejected(7, 'there is no such lease in this namespace');
  }

  applyOnce(command: OnKeyCommand): Outcome {
    if (command.key.length === 0) return this.rejected(1, 'a key has 1 to 1024 bytes');
    if (isPut(command) && command.lease !== undefined && command.ttlMs !== undefined) {
      return this.rejected(1, 'a key has a time to live or a lease');
    }
    const { idempotencyKey, principal, namespace, digest } = command;
    if (idempotencyKey === undefined) return this.applyOnKey(command);
    const id = JSON.stringify([principal, namespace, idempotencyKey]);
    const known = this.remembered.get(id);
    if (known !== undefined) {
      if (known.digest === digest) return known.outcome;
      return this.rejected(3, 'the idempotency key was used for another request');
    }
    const outcome = this.applyOnKey(command);
    const ownMs = this.level < 4 ? undefined : KEY_LIVES_MS.get(idempotencyKey);
    this.remembered.set(id, { digest, outcome, expiresAt: this.logTime + (ownMs ?? DAY_MS) });
    return outcome;
  }

  applyOnKey(command: OnKeyCommand): Outcome {
    const key = this.key(command.namespace, command.key);
    const present = newest(key);
    const failed = command.conditions.find((condition) => !holds(condition, present));
    if (failed !== undefined) {
      return this.rejected(2, failed.kind, present?.revision, present?.version);
    }
    if (command.kind === 'delete') {
      if (present !== undefined) this.remove(key);
      const existed = present !== undefined;
      return { kind: 'deleted', revision: this.revision as Revision, existed };
    }
    if (command.kind === 'set-ttl') {
      if (present?.command === undefined) return this.rejected(4, 'there is no such key');
      const { lease: _, ...before } = present.command;
      return this.write(key, present, { ...before, ttlMs: command.ttlMs });
    }
    const lease = command.lease === undefined ? undefined : this.leases.get(command.lease);
    if (command.lease !== undefined && lease?.namespace !== command.namespace) {
      return this.noLease();
    }
    if (command.kind === 'put') return this.write(key, present, command);
    const value = this.take(command);
    if (!(value instanceof Uint8Array)) return value;
    return this.write(key, present, { ...command, kind: 'put', value });
  }

  write(key: ModelKey, present: ModelValue | undefined, command: PutCommand): Outcome {
    this.revision += 1;
    const value: ModelValue = {
      revision: this.revision,
      command,
      version: (present?.version ?? 0) + 1,
      createRevision: present?.createRevision ?? this.revision,
      createdAt: present?.createdAt ?? this.logTime,
      updatedAt: this.logTime,
      expiresAt: typeof command.ttlMs === 'number' ? this.logTime + command.ttlMs : undefined,
      lease: command.lease,
    };
    key.versions.push(value);
    return {
      kind: 'put',
      revision: value.revision as Revision,
      version: value.version,
      createRevision: value.createRevision as Revision,
      createdAt: value.createdAt as LogTimeMs,
      updatedAt: value.updatedAt as LogTimeMs,
      expiresAt: value.expiresAt as LogTimeMs | undefined,
    };
  }

  remove(key: ModelKey): void {
    this.revision += 1;
    key.versions.push({
      revision: this.revision,
      command: undefined,
      version: 0,
      createRevision: 0,
      createdAt: 0,
      updatedAt: this.logTime,
      expiresAt: undefined,
      lease: undefined,
    });
  }

  key(namespace: string, key: Uint8Array): ModelKey {
    const id = `${namespace}/${hex(key)}`;
    const found = this.keys.get(id) ?? { namespace, key, versions: [] };
    this.keys.set(id, found);
    return found;
  }

  at(namespace: string, key: Uint8Array, revision: number): ModelValue | undefined {
    const { versions } = this.key(namespace, key);
    const last = versions.filter((version) => version.revision <= revision).at(-1);
    return last?.command === undefined ? undefined : last;
  }

  get statistics(): { keys: number; bytes: number } {
    let keys = 0;
    let bytes = 0;
    for (const key of this.keys.values()) {
      const value = newest(key)?.command?.value;
      if (value === undefined) continue;
      keys += 1;
      bytes += key.key.length + value.length;
    }
    return { keys, bytes };
  }

  /** When the next key, session, lease or idempotency key expires. */
  get nextEnd(): number | undefined {
    const ends: number[] = [];
    for (const key of this.keys.values()) ends.push(newest(key)?.expiresAt ?? Infinity);
    for (const session of this.sessions.values()) ends.push(session.expiresAt);
    for (const lease of this.leases.values()) ends.push(lease.expiresAt);
    for (const { expiresAt } of this.remembered.values()) ends.push(expiresAt);
    for (const { endsAt } of this.uploads.values()) ends.push(endsAt);
    const first = Math.min(...ends);
    return first === Infinity ? undefined : first;
  }

  rejected(
    code: 1 | 2 | 3 | 4 | 7 | 9 | 11,
    detail: string,
    actualRevision = 0,
    actualVersion = 0,
  ): Outcome {
    const revision = this.revision as Revision;
    const actualModRevision = actualRevision as Revision;
    return { kind: 'rejected', code, revision, actualModRevision, actualVersion, detail };
  }
}

type OnKeyCommand = PutCommand | PutUploadCommand | SetTtlCommand | DeleteCommand;

function isPut(command: OnKeyCommand): command is PutCommand | PutUploadCommand {
  return command.kind === 'put' || command.kind === 'put-upload';
}

function joined(chunks: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(chunks.flatMap((chunk) => [...chunk]));
}

function newest(key: ModelKey): ModelValue | undefined {
  const last = key.versions.at(-1);
  return last?.command === undefined ? undefined : last;
}

function holds(condition: Condition, present: ModelValue | undefined): boolean {
  const revision = (present?.revision ?? -1) as Revision;
  if (condition.kind === 'exists') return present !== undefined;
  if (condition.kind === 'absent') return present === undefined;
  if (condition.kind === 'version-is') return (present?.version ?? 0) === condition.version;
  const among = condition.revisions.includes(revision);
  return condition.kind === 'mod-revision-in' ? among : !among;
}
