/** The life of a lease: it gets keys, which are then changed. It is renewed and read, and is then revoked or left to expire. */
import type { Caller } from '../callers/caller.ts';
import type { Call, Expiry } from '../history.ts';
import { INBOX_FOLDER, OWNERS, writes } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import { difference } from '../rules/difference.ts';
import { isEarly } from '../rules/expiries.ts';
import { putBatch } from './batches.ts';
import { drawKey } from './choices.ts';
import { deletedKeys, deletion } from './range-deletes.ts';
import { expireKey, patchKey, putKey } from './single-keys.ts';
import { commit } from './transactions.ts';
import { updateKey } from './update.ts';

export const LEASE_GONE = 'LEASE_NOT_FOUND';

export async function lease(caller: Caller): Promise<void> {
  const { dice, home, focus } = caller;
  const folder = focus?.folder === INBOX_FOLDER ? INBOX_FOLDER : home;
  const held = await HeldLease.grant(caller, dice.pick([1, 60]));
  if (held === undefined) return;
  caller.scene.history.privateLeases.set(caller.person, held.id);
  for (const key of dice.list(3, () => drawKey(caller, folder))) {
    await attach(caller, key, { lease: held.id });
    await change(caller, key);
  }
  for (const call of caller.calls) held.checkAlive(call);
  await held.renew();
  await held.read();
  if (!dice.oneIn(3)) await held.revoke();
}

/** Tries to renew or revoke the lease of another person. */
export async function foreignLease(caller: Caller): Promise<void> {
  const { dice, person, scene } = caller;
  const id = scene.history.privateLeases.get(dice.pick(OWNERS.filter((it) => it !== person)));
  if (id === undefined || !scene.rights.hasRoles) return;
  const name = dice.pick(['LeaseKeepAlive', 'LeaseRevoke'] as const);
  const { call } = await caller.send(name, { lease: id }, [], ['PERMISSION_DENIED', LEASE_GONE]);
  if (call.code === 'OK') caller.report('rights', `${name} took the lease of another person`);
}

function attach(caller: Caller, key: string, expiry: Expiry): Promise<unknown> {
  const way = caller.focus ? caller.dice.pick(['put', 'batch', 'transaction']) : 'put';
  if (way === 'put') return putKey(caller, key, { expiry });
  if (way === 'batch') return putBatch(caller, [key], () => ({ expiry }));
  return commit(caller, {
    success: [{ kind: 'put', key, value: caller.drawDocument(key), expiry }],
  });
}

/** A patch, an update and a put with `keep` leave the key with its lease. A time to live replaces that. */
async function change(caller: Caller, key: string): Promise<void> {
  const way = caller.dice.pick(['patch', 'patch', 'patch', 'keep', 'update', 'ttl', 'none']);
  if (way === 'patch') await patchKey(caller, key);
  if (way === 'keep') await putKey(caller, key, { expiry: 'keep' });
  if (way === 'update' && caller.client) await updateKey(caller, key);
  if (way === 'ttl') await expireKey(caller, key, caller.dice.pick([0, 600]));
}

export class HeldLease {
  readonly id: number;
  readonly #caller: Caller;
  readonly #ttlMs: number;

  private constructor(caller: Caller, id: number, ttlMs: number) {
    this.id = id;
    this.#caller = caller;
    this.#ttlMs = ttlMs;
  }

  static async grant(caller: Caller, ttlSeconds: number): Promise<HeldLease | undefined> {
    const { call, reply } = await caller.send('LeaseGrant', { ttl_seconds: ttlSeconds }, [
      writes(caller.home),
    ]);
    if (reply === undefined) return undefined;
    const held = new HeldLease(caller, reply.lease ?? 0, ttlSeconds * 1_000);
    held.#extend(call);
    return held;
  }

  async renew(): Promise<void> {
    const { call, reply } = await this.#send('LeaseKeepAlive');
    if (reply !== undefined) this.#extend(call);
  }

  async read(): Promise<void> {
    const { call, reply } = await this.#send('LeaseGet');
    if (reply === undefined) return;
    const mismatch = (state: State) =>
      difference(
        reply.keys ?? [],
        this.#entriesIn(state).map(({ key }) => key),
      );
    this.#caller.observe(call, { revision: reply.revision, mismatch });
  }

  async revoke(): Promise<void> {
    const { call, reply } = await this.#send('LeaseRevoke');
    this.#caller.claim(
      { call, plan: (before) => deletion(this.#entriesIn(before)) },
      reply && deletedKeys(reply.deleted ?? 0, reply.revision),
    );
  }

  /** Reports a call that did not find the lease within its time to live. */
  checkAlive(call: Call): void {
    const deadline = this.#caller.scene.history.leaseDeadlines.get(this.id) ?? 0;
    if (call.code !== LEASE_GONE || !isEarly(call.return, deadline)) return;
    this.#caller.report('once', `${call.name} did not find a live lease`);
  }

  async #send<Name extends 'LeaseKeepAlive' | 'LeaseGet' | 'LeaseRevoke'>(name: Name) {
    const caller = this.#caller;
    const result = await caller.send(name, { lease: this.id }, [writes(caller.home)], [LEASE_GONE]);
    this.checkAlive(result.call);
    return result;
  }

  #extend({ call }: Call): void {
    this.#caller.scene.history.leaseDeadlines.set(this.id, call + this.#ttlMs);
  }

  #entriesIn(state: State) {
    return state.list('').filter((entry) => entry.lease === this.id);
  }
}
