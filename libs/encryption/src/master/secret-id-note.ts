/**
 * What is known about the secret id of an AppRole, in a file that the threads and processes of one
 * data directory share and that outlives them. It holds a hash of the id, never the id.
 *
 * The note only saves logins. If the file cannot be written it is kept in memory, and one that cannot
 * be read counts as empty.
 */
import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { replaceFileSync } from '@kvstore/files';
import { fieldOf } from './request-json.ts';

/** Times are Unix times by the clock of this machine. */
export interface SecretIdFacts {
  /** When it expires, or was found to be gone. Undefined: Vault has never shown it. */
  readonly validUntilMs?: number | undefined;
  readonly refusal?: Refusal | undefined;
}

interface Refusal {
  readonly reason: string;
  readonly atMs: number;
  /** Of refusals in a row. */
  readonly count: number;
}

const LOCK_POLL_MS = 10;

export class SecretIdNote {
  /** Undefined: nothing is shared. */
  readonly path: string | undefined;
  /** Vault, mount and role. The same secret id may be valid at another one. */
  readonly #scope: string;
  #unwritten: string | undefined;

  constructor(path: string | undefined, scope: string) {
    this.path = path;
    this.#scope = scope;
  }

  read(secretId: string): SecretIdFacts {
    const note = this.#document();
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
    this.#unwritten = this.path !== undefined && replaced(this.path, text) ? undefined : text;
  }

  /**
   * Runs `work` while no other user of the file runs any. It waits for at most `holdMsMax`, and a lock
   * of that age is taken for that of a killed process.
   */
  async exclusively<Result>(holdMsMax: number, work: () => Promise<Result>): Promise<Result> {
    if (this.path === undefined) return work();
    const lock = `${this.path}.lock`;
    const isHeld = await acquired(lock, holdMsMax);
    try {
      return await work();
    } finally {
      if (isHeld) remove(lock);
    }
  }

  #document(): unknown {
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

function replaced(path: string, text: string): boolean {
  const temporary = `${path}.${randomUUID()}`;
  try {
    replaceFileSync(path, text, { mode: 0o600, flush: false, temporary });
    return true;
  } catch {
    remove(temporary);
    return false;
  }
}

async function acquired(lock: string, holdMsMax: number): Promise<boolean> {
  const endMs = performance.now() + holdMsMax;
  while (performance.now() < endMs) {
    try {
      mkdirSync(lock);
      return true;
    } catch (error) {
      if (fieldOf(error, 'code') !== 'EEXIST') return false;
    }
    const takenMs = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    if (Math.abs(Date.now() - takenMs) > holdMsMax) remove(lock);
    await sleep(LOCK_POLL_MS);
  }
  return false;
}

function remove(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {
    // A leftover costs at most a wait.
  }
}
