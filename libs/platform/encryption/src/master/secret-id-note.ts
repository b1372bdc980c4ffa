/**
 * Records whether the secret id (the password) of a Vault AppRole has expired or was refused. The
 * record is a file, which the threads and processes of one data directory share across restarts.
 * The file holds a hash of the id, never the id. Its users can take turns through a lock next to
 * the file (`withLock`).
 *
 * This record (the note) only serves to avoid needless logins. If the file cannot be written, the
 * note is kept in memory. An unreadable file counts as empty.
 */
import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { replaceFileSync } from '@kvstore/files';
import { fieldOf } from './request-json.ts';

/** Times are Unix times by the clock of this machine. */
export interface SecretIdFacts {
  /**
   * When the secret id expires or, if Vault no longer has the id, when that was noticed. Undefined
   * if Vault has never reported on the id.
   */
  readonly validUntilMs?: number | undefined;
  readonly refusal?: Refusal | undefined;
}

interface Refusal {
  readonly reason: string;
  readonly atMs: number;
  /** Number of consecutive refusals. */
  readonly count: number;
}

const LOCK_POLL_MS = 10;

export class SecretIdNote {
  /** Undefined if the note is kept only in memory. */
  readonly path: string | undefined;
  /** Identifies the Vault server, mount and role. The same secret id may be valid in another scope. */
  readonly #scope: string;
  /** The note's JSON text, if it could not be written to the file. */
  #unwritten: string | undefined;

  constructor(path: string | undefined, scope: string) {
    this.path = path;
    this.#scope = scope;
  }

  /** The note describes only one secret id. For any other id, the result is empty. */
  read(secretId: string): SecretIdFacts {
    const note = this.#readNote();
    if (fieldOf(note, 'hash') !== this.#hashOf(secretId)) return {};
    const validUntilMs = fieldOf(note, 'validUntilMs');
    const refusal = fieldOf(note, 'refusal') as Refusal | undefined;
    return {
      validUntilMs: typeof validUntilMs === 'number' ? validUntilMs : undefined,
      refusal:
        Number.isFinite(refusal?.atMs) && Number.isFinite(refusal?.count) ? refusal : undefined,
    };
  }

  update(secretId: string, change: SecretIdFacts): void {
    const text = JSON.stringify({
      hash: this.#hashOf(secretId),
      ...this.read(secretId),
      ...change,
    });
    const isWritten = this.path !== undefined && tryReplaceFile(this.path, text);
    this.#unwritten = isWritten ? undefined : text;
  }

  /**
   * Runs `work` under a lock shared by all users of the file. If the lock cannot be taken within
   * `holdMsMax`, `work` runs without it. A lock older than `holdMsMax` counts as left by a killed
   * process, and is removed.
   */
  async withLock<Result>(holdMsMax: number, work: () => Promise<Result>): Promise<Result> {
    if (this.path === undefined) return work();
    const lock = `${this.path}.lock`;
    const isHeld = await tryAcquireLock(lock, holdMsMax);
    try {
      return await work();
    } finally {
      if (isHeld) remove(lock);
    }
  }

  #readNote(): unknown {
    try {
      const text = this.#unwritten ?? (this.path && readFileSync(this.path, 'utf8'));
      return text === undefined ? undefined : JSON.parse(text);
    } catch {
      return undefined;
    }
  }

  #hashOf(secretId: string): string {
    return createHash('sha256').update(`${this.#scope}\n${secretId}`).digest('hex');
  }
}

function tryReplaceFile(path: string, text: string): boolean {
  const temporary = `${path}.${randomUUID()}`;
  try {
    replaceFileSync(path, text, { mode: 0o600, flush: false, temporary });
    return true;
  } catch {
    remove(temporary);
    return false;
  }
}

/** The lock is a directory, which only one caller can create. */
async function tryAcquireLock(lock: string, holdMsMax: number): Promise<boolean> {
  const endMs = performance.now() + holdMsMax;
  while (performance.now() < endMs) {
    try {
      mkdirSync(lock);
      return true;
    } catch (error) {
      if (fieldOf(error, 'code') !== 'EEXIST') return false;
    }
    const takenMs = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    // `Math.abs` also covers a lock dated far in the future, as after the clock was set back.
    if (Math.abs(Date.now() - takenMs) > holdMsMax) remove(lock);
    await sleep(LOCK_POLL_MS);
  }
  return false;
}

function remove(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {
    // A leftover lock only delays the next caller.
  }
}
