/** Sets up the store, and reads what it holds. It uses plain REST, and no proxy. */
import { deepStrictEqual } from 'node:assert';
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import type { Circumstances } from '../circumstances.ts';
import { GUEST_ROLE, HISTORY_ROLE, PEOPLE, permissionsOf, READER, Rights } from '../people.ts';
import type { Change, StoredEntry } from '../rules/change.ts';
import { FOLDER_QUOTA, type FolderUsage } from '../rules/folder-quota.ts';
import { digestOf, type WireEntry } from '../values.ts';
import { CALM_TIMEOUT_MS } from '../wires/client-wire.ts';
import { Http } from '../wires/http.ts';
import { RestWire } from '../wires/rest-wire.ts';
import type { Deployment } from './deployment.ts';
import { authorizationOf, type Credentials, passwordOf } from './logins.ts';

export interface Snapshot {
  readonly revision: number;
  readonly entries: readonly StoredEntry[];
}

/** Below the client's batch of reads, so that one request can exceed the allowance of a second. */
export const REQUESTS_PER_SECOND = 200;
/** More than any caller opens. */
const WATCHES_MAX = 100_000;
const MIB = 1024 ** 2;
const NAMESPACE = { namespace: 'default' };
const FOLDERS = { ...NAMESPACE, prefix: FOLDER_QUOTA.prefix };
const ATTEMPT_MS = 2_000;

export class Administrator {
  readonly #wire: RestWire;

  constructor(store: Pick<Deployment, 'gateways'>, login: Credentials) {
    const addresses = () => store.gateways.map(({ http }) => http);
    this.#wire = new RestWire(new Http(addresses, authorizationOf(login)));
  }

  call<Name extends OperationName>(name: Name, request: RequestOf<Name>): Promise<ReplyOf<Name>> {
    return this.#wire.call(name, request, CALM_TIMEOUT_MS);
  }

  /** Repeats a request that names a desired state until it succeeds. */
  async insist<Name extends OperationName>(name: Name, request: RequestOf<Name>) {
    let failure: Error | undefined;
    const succeeds = async () => {
      try {
        await this.#wire.call(name, request, ATTEMPT_MS);
        return true;
      } catch (error) {
        failure = error as Error;
        return false;
      }
    };
    await eventually(() => `${name} succeeds: ${failure?.message}`, succeeds);
    return { wasRepeated: failure !== undefined };
  }

  async addPeople({ login }: Circumstances): Promise<void> {
    if (!new Rights(login).hasRoles) return;
    for (const role of PEOPLE)
      await this.insist('RoleSet', { role, permissions: permissionsOf(role) });
    await this.insist('RoleSet', { role: HISTORY_ROLE, permissions: [] });
    if (login === 'jwt') return;
    await this.insist('RoleSet', { role: 'admin', permissions: ['cluster:*'] });
    for (const username of ['admin', ...PEOPLE]) {
      const password = login === 'password' && { password: passwordOf(username) };
      const user = { username, roles: [username, HISTORY_ROLE], auth_method: login, ...password };
      await this.call('UserSet', user);
      if (username === 'admin') continue;
      // The person's rights are checked by every later call, and this change must keep them.
      await this.call('UserSet', { username, watches: WATCHES_MAX });
    }
  }

  async grantHistory(): Promise<void> {
    await this.insist('RoleSet', { role: HISTORY_ROLE, permissions: ['kvstore:history'] });
  }

  /** Also takes `kvstore:history` from the people. */
  async admitGuests(): Promise<void> {
    await this.insist('RoleSet', { role: HISTORY_ROLE, permissions: [] });
    await this.insist('RoleSet', { role: GUEST_ROLE, permissions: permissionsOf(READER) });
  }

  /** The dense phase has this quota in every seed. */
  async limitFolders(): Promise<void> {
    const { prefix: _, ...limits } = FOLDER_QUOTA;
    await this.#race('FolderQuotaSet', FOLDERS, limits);
    expectFields((await this.call('FolderQuotaGet', FOLDERS)).quota, limits);
  }

  /** Puts the limits of the seed in place of those of the dense phase. */
  async setLimits({ limits }: Circumstances): Promise<void> {
    if (limits === 'rate') {
      const rate = { requests_per_second: REQUESTS_PER_SECOND, bytes_per_second: 8 * MIB };
      await this.#race('LimitSet', NAMESPACE, rate);
      expectFields((await this.call('LimitList', {})).limits?.[0], rate);
    }
    if (limits !== 'quota') return void (await this.insist('FolderQuotaDelete', FOLDERS));
    const quota = { keys: 2_500, bytes: 12 * MIB };
    await this.#race('QuotaSet', NAMESPACE, quota);
    expectFields((await this.call('QuotaGet', NAMESPACE)).quota, quota);
  }

  /** Sets each field by a request of its own, all at once. None may undo another. */
  async #race<Name extends OperationName>(name: Name, id: RequestOf<Name>, fields: object) {
    const requests = Object.entries(fields).map(([field, value]) => ({
      ...id,
      [field]: value as unknown,
    }));
    await Promise.all(requests.map((request) => this.insist(name, request)));
  }

  async removeLimits({ limits }: Circumstances): Promise<void> {
    const clear = ['requests_per_second', 'bytes_per_second'];
    if (limits === 'rate') await this.insist('LimitSet', { ...NAMESPACE, clear });
    if (limits !== 'quota') return;
    await Promise.all(
      ['keys', 'bytes'].map((limit) => this.insist('QuotaSet', { ...NAMESPACE, clear: [limit] })),
    );
    await this.insist('FolderQuotaDelete', FOLDERS);
  }

  /** Reads the usage that the quota counts for a folder, between two revisions. */
  async usageOf(folder: string): Promise<FolderUsage> {
    const request = { ...FOLDERS, folder: folder.slice(FOLDERS.prefix.length, -1) };
    const from = await this.revision();
    const { usage } = (await this.call('FolderQuotaGet', request)).quota ?? {};
    const { used_keys: keys = 0, used_bytes: bytes = 0 } = usage ?? {};
    return { folder, keys, bytes, from, to: await this.revision() };
  }

  async untilNewestLevel(): Promise<void> {
    await eventually(`the feature level is ${FEATURE_LEVEL}`, async () => {
      const status = await this.call('Status', {}).catch(() => undefined);
      return status?.feature_level === FEATURE_LEVEL;
    });
  }

  async revision(): Promise<number> {
    return (await this.call('List', { limit: 1, keys_only: true })).revision ?? 0;
  }

  async snapshot(prefix = ''): Promise<Snapshot> {
    const entries: StoredEntry[] = [];
    for (let cursor: string | undefined; ;) {
      const page = await this.call('List', { prefix, limit: 1_000, ...(cursor && { cursor }) });
      const { revision = 0 } = page;
      for (const entry of page.entries ?? []) entries.push(await this.#stored(entry, revision));
      cursor = page.next_cursor;
      if (cursor === undefined) return { revision, entries };
    }
  }

  /** All changes after this revision. */
  async changes(base: number): Promise<Change[]> {
    const changes: Change[] = [];
    for (let after = String(base); ;) {
      const page = await this.call('Changes', { after, only_namespace: NAMESPACE.namespace });
      for (const change of page.changes ?? []) {
        const { type, key = '', mod_revision: revision = 0, author, message } = change;
        const entry = type === 'put' ? await this.#stored(change, revision) : undefined;
        changes.push({ revision, type: type as Change['type'], key, entry, author, message });
      }
      if (!page.more) return changes;
      after = page.next ?? '';
    }
  }

  async #stored(
    entry: WireEntry & { lease?: number; expires_at?: string; updated_at?: string },
    revision: number,
  ): Promise<StoredEntry> {
    const { key = '', lease, expires_at: expiresAt } = entry;
    const { value = '' } = entry.omitted_bytes ? await this.call('Get', { key, revision }) : entry;
    return {
      key,
      value: digestOf(value),
      version: entry.version ?? 0,
      modRevision: entry.mod_revision ?? 0,
      createRevision: entry.create_revision ?? 0,
      lease,
      writtenAtMs: Date.parse(entry.updated_at ?? ''),
      expiresAtMs: lease === undefined && expiresAt ? Date.parse(expiresAt) : undefined,
    };
  }
}

function expectFields(stored: object | undefined, fields: object): void {
  deepStrictEqual(stored, { ...stored, ...fields }, 'a set has undone another');
}
