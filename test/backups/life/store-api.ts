/** A real store as the model sees it, by REST. */
import { eventually } from '@kvstore/testing';
import { idOf, RULED, type State, type Value } from './ledger.ts';

export const NAMESPACES = ['default', RULED] as const;
/** `ann` administers. The others may use and restore the keys below `app/`. */
export const USERS = ['ann', 'shop', 'pay'] as const;
export const TOKEN = 'the-token-of-the-operator';

export const passwordOf = (user: string): string => `the password of ${user}`;
export const loginOf = (user: string): string => `Basic ${btoa(`${user}:${passwordOf(user)}`)}`;

export interface Restored {
  /** `done`, or the code of the refusal. */
  readonly outcome: string;
  readonly detail: string;
}

export interface Health {
  readonly state: string;
  /** The backup that is proven restorable. */
  readonly backup?: string;
}

export interface Backups {
  readonly backups?: readonly {
    readonly id: string;
    readonly time: string;
    readonly verified_files_only?: boolean;
  }[];
  readonly trouble?: unknown;
  readonly running?: unknown;
  readonly verifying_all?: boolean;
  readonly health?: Health;
  readonly copy?: { readonly newest?: string; readonly health?: Health };
  readonly restore?: {
    readonly phase: string;
    readonly trouble?: { readonly code: string };
  };
}

interface Listed {
  readonly key: string;
  readonly value?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly expires_at?: string;
  readonly lease?: number;
  readonly omitted_bytes?: number;
  readonly mod_revision: number;
}

export class StoreApi {
  readonly #rest: string;
  readonly #logins: readonly (string | undefined)[];

  /** `logins` are tried in turn while the answer is 401: a restore brings users. */
  constructor(rest: string, ...logins: readonly (string | undefined)[]) {
    this.#rest = rest;
    this.#logins = logins;
  }

  as(login: string | undefined): StoreApi {
    return new StoreApi(this.#rest, login);
  }

  /** A body that is not a string is sent as JSON. */
  async send(method: string, path: string, body?: unknown): Promise<Response> {
    const isText = typeof body === 'string';
    let answer: Response | undefined;
    for (const authorization of this.#logins) {
      answer = await fetch(`${this.#rest}/api/v1/${path}`, {
        method,
        ...(body !== undefined && { body: isText ? body : JSON.stringify(body) }),
        headers: {
          ...(authorization !== undefined && { authorization }),
          ...(body !== undefined && { 'content-type': isText ? 'text/plain' : 'application/json' }),
        },
      });
      if (answer.status !== 401) break;
    }
    return answer as Response;
  }

  async json<T>(method: string, path: string, body?: unknown): Promise<T> {
    const answer = await this.send(method, path, body);
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${method} ${path}: ${text}`);
    return JSON.parse(text || '{}') as T;
  }

  /** The present revision of the store. */
  async revision(): Promise<number> {
    return (await this.json<{ revision: number }>('GET', 'keys?limit=1')).revision;
  }

  backups(): Promise<Backups> {
    return this.json('GET', 'admin/backups');
  }

  async grant(namespace: string): Promise<number> {
    const request = { namespace, ttl_seconds: 3_600 };
    return (await this.json<{ lease: number }>('POST', 'leases', request)).lease;
  }

  /** Returns how the backup was verified, or why it was not. */
  async verify(id: string): Promise<object> {
    const isIdle = async () => !(await this.backups()).running;
    await eventually('no other job runs', isIdle);
    await this.json('POST', `admin/backups/${id}/verify`, {});
    await eventually('the verification ends', isIdle);
    const { backups, trouble } = await this.backups();
    return { trouble, filesOnly: backups?.find((each) => each.id === id)?.verified_files_only };
  }

  /**
   * Starts a restore and polls it to its end, using only the first login, even if the restore
   * brings users back.
   */
  async restore(request: object): Promise<Restored> {
    const caller = this.as(this.#logins[0]);
    const begun = await caller.send('POST', 'admin/restore', request);
    if (!begun.ok) {
      const problem = (await begun.json()) as { code: string; reason?: string; detail: string };
      return { outcome: problem.reason ?? problem.code, detail: problem.detail };
    }
    const { ticket } = (await begun.json()) as { ticket?: string };
    const path = `admin/backups${ticket ? `?restore_ticket=${ticket}` : ''}`;
    let state: Backups['restore'];
    await eventually('the restore ends', async () => {
      state = (await caller.json<Backups>('GET', path)).restore;
      return state?.phase === 'done' || state?.phase === 'failed';
    });
    return { outcome: state?.trouble?.code ?? 'done', detail: JSON.stringify(state) };
  }

  /** Returns the state of the store, and the revisions of its keys. */
  async read(): Promise<{ readonly state: State; readonly revisions: readonly number[] }> {
    const keys = new Map<string, Value>();
    const revisions: number[] = [];
    for (const namespace of NAMESPACES) {
      const page = await this.json<{ entries?: Listed[] }>('GET', `keys?namespace=${namespace}`);
      for (const entry of page.entries ?? []) {
        keys.set(idOf(namespace, entry.key), await this.#valueOf(namespace, entry));
        revisions.push(entry.mod_revision);
      }
    }
    const { users = [] } = await this.json<{ users?: { username: string }[] }>(
      'GET',
      'admin/users',
    );
    const retention = await this.json<{ age_seconds: number }>('GET', 'admin/retention');
    const names = users.map(({ username }) => username).toSorted();
    const { indexes = [] } = await this.json<{ indexes?: unknown[] }>('GET', 'admin/indexes');
    const { quotas = [] } = await this.json<{ quotas?: { keys: number }[] }>('GET', 'admin/quotas');
    const state = {
      keys,
      users: names,
      retentionSeconds: retention.age_seconds,
      hasIndex: indexes.length > 0,
      keysMax: quotas[0]?.keys,
    };
    return { state, revisions };
  }

  /** The status of a listing inside `app/`, and of one outside. */
  async access(): Promise<readonly number[]> {
    const inside = await this.send('GET', 'keys?prefix=app/');
    const outside = await this.send('GET', 'keys?prefix=secret/');
    return [inside.status, outside.status];
  }

  async #valueOf(namespace: string, entry: Listed): Promise<Value> {
    const { key, tags = {}, lease } = entry;
    const value =
      entry.omitted_bytes === undefined
        ? (entry.value ?? '')
        : await (await this.send('GET', `keys/${key}?namespace=${namespace}`)).text();
    return { value, tags, lease, hasTtl: entry.expires_at !== undefined };
  }
}
