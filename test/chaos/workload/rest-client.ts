/** Calls the REST API through the client library, with retries disabled so that every answer is checked. */
import { KvClient, KvError } from '@kvstore/client';
import type { DeleteOperation, GetOperation, PutOperation, WriteCondition } from '@kvstore/testing';
import {
  CLIENT_TIMEOUT_MS,
  conditionFailed,
  type PutCall,
  REFUSED,
  type StoreClient,
  undecided,
} from './store-client.ts';

export class RestClient implements StoreClient {
  readonly protocol = 'rest';
  readonly #kv: KvClient;

  constructor(base: string) {
    this.#kv = new KvClient(base, { retry: false, timeout: CLIENT_TIMEOUT_MS / 1_000 });
  }

  async put({ key, value, condition, idempotencyKey }: PutCall): Promise<PutOperation['result']> {
    const once = idempotencyKey === undefined ? {} : { idempotencyKey };
    const base = condition === undefined ? {} : { ifRevision: revisionOf(condition) };
    try {
      return { kind: 'written', ...(await this.#kv.put(key, value, { ...base, ...once })) };
    } catch (thrown) {
      return refused(thrown);
    }
  }

  async delete(key: string, condition?: WriteCondition): Promise<DeleteOperation['result']> {
    const revision = condition === undefined ? undefined : revisionOf(condition);
    const conditions = revision === 0 ? { exists: false } : { mod_revision_in: [revision ?? 0] };
    try {
      const reply = await this.#kv.call('Delete', { key, ...(condition && { conditions }) });
      return { kind: 'deleted', revision: reply.revision ?? 0 };
    } catch (thrown) {
      return refused(thrown);
    }
  }

  async get(key: string): Promise<GetOperation['result']> {
    try {
      const found = await this.#kv.call('Get', { key });
      return {
        kind: 'found',
        value: found.value ?? '',
        version: found.version ?? 0,
        modRevision: found.mod_revision ?? 0,
        createRevision: found.create_revision ?? 0,
        revision: found.revision ?? 0,
      };
    } catch (thrown) {
      if (!KvError.is(thrown)) throw thrown;
      if (thrown.code === 'KEY_NOT_FOUND') {
        return { kind: 'not-found', revision: Number(thrown.details['revision']) };
      }
      return {
        kind: 'not-applied',
        code: isUnsent(thrown) ? REFUSED : undecided(thrown.code).code,
      };
    }
  }

  close(): void {
    // Nothing to close, because idle connections do not keep the process alive.
  }
}

/** Revision 0 means that the key must not exist. */
function revisionOf(condition: WriteCondition): number {
  return condition.kind === 'absent' ? 0 : condition.modRevision;
}

function refused(thrown: unknown) {
  if (!KvError.is(thrown)) throw thrown;
  if (isUnsent(thrown)) return { kind: 'not-applied', code: REFUSED } as const;
  if (thrown.code === 'CONDITION_FAILED') return conditionFailed((name) => thrown.details[name]);
  return undecided(thrown.code);
}

/** Whether the connection was refused. The library has no separate error code for that. */
function isUnsent({ message }: KvError): boolean {
  return message.endsWith(`(${REFUSED})`);
}
