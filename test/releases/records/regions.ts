/** The other regions of a released store: a partner for an active-active namespace, a standby, and a witness. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { type MemberOptions, Member } from '../../support/member.ts';
import { withoutFields } from './every-definition.ts';
import { call, senderTo } from './every-record.ts';

const TOKEN = 'the-token-of-all-regions-of-a-fixture';
export const WITH_TOKEN = { login: null, headers: { authorization: `Bearer ${TOKEN}` } };

export interface RegionOptions extends MemberOptions {
  /** Variables that only the store in `dataDir` gets. The others have a folder below it. */
  readonly primaryEnv: Readonly<Record<string, string>>;
}

/** Starts the store in this folder below `dataDir`, with the token of all regions. */
export function startRegion(options: MemberOptions, folder: string, env = {}): Promise<Member> {
  const dataDir = join(options.dataDir, folder);
  mkdirSync(dataDir, { recursive: true });
  writeFileSync(join(dataDir, 'token'), TOKEN, { mode: 0o600 });
  return Member.start({
    ...options,
    dataDir,
    env: { ...options.env, ...env, KVSTORE_AUTH_TOKEN_FILE: 'token' },
  });
}

/** Starts the primary and one other store, each as the peer of the other. */
export async function startPair(options: RegionOptions, folder: 'partner' | 'standby', env = {}) {
  const port = await freePort();
  const shared = { ...env, KVSTORE_MIRROR_TOKEN_FILE: 'token' };
  const peer = await startRegion(options, folder, {
    ...shared,
    KVSTORE_MIRROR_PEER: `http://127.0.0.1:${port}`,
  });
  const primary = await startRegion(options, '', {
    ...shared,
    ...options.primaryEnv,
    KVSTORE_HTTP_PORT: String(port),
    KVSTORE_MIRROR_PEER: peer.rest,
  });
  return { primary, peer };
}

/** The witness starts last. Otherwise the standby would take over from a primary that is slow to start. */
export async function startWithFailover(options: RegionOptions) {
  const port = await freePort();
  const { primary, peer } = await startPair(options, 'standby', {
    KVSTORE_FAILOVER_WITNESS: `http://127.0.0.1:${port}`,
    KVSTORE_FAILOVER_TOKEN_FILE: 'token',
  });
  const witness = await startRegion(options, 'witness', { KVSTORE_HTTP_PORT: String(port) });
  return { primary, standby: peer, witness };
}

/** Waits until both regions reach each other and the witness. Returns what they have agreed on. */
export async function agreedFailover(primary: Member, standby: Member): Promise<object> {
  let states: Record<string, unknown>[] = [];
  const stateOf = async ({ rest }: Member) =>
    JSON.parse(await senderTo(rest)('GET', 'admin/failover', WITH_TOKEN)) as Record<
      string,
      unknown
    >;
  await eventually(
    () => `the regions agree: ${JSON.stringify(states)}`,
    async () => {
      states = await Promise.all([primary, standby].map(stateOf));
      const isBound = states.every(
        ({ peer, witness, lock }) => peer === 'ok' && witness === 'ok' && lock,
      );
      return isBound && states[0]?.['serving'] === true;
    },
  );
  return withoutFields(states, /^(peer|witness)$/);
}

export async function untilCopied(
  { rest }: Member,
  key: string,
  namespace = 'default',
): Promise<void> {
  const path = `keys/${key}?namespace=${namespace}&consistency=eventual`;
  await eventually(`${key} is copied`, async () => (await call(rest, path, WITH_TOKEN)).ok);
}

/** A request that needs the other region is refused while that one is slow to answer. */
export async function untilAccepted({ rest }: Member, method: string, path: string): Promise<void> {
  let text = '';
  await eventually(
    () => `${path} is accepted: ${text}`,
    async () => {
      const answer = await call(rest, path, { ...WITH_TOKEN, method, json: {} });
      text = await answer.text();
      return answer.ok;
    },
  );
}
