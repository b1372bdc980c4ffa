/**
 * Reads and changes the store's membership through its public API. Each request gets a new client,
 * which reads the credentials and certificates again, so they can be rotated.
 */
import { readFile } from 'node:fs/promises';
import type { RequestOptions } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  KvClient,
  KvError,
  type OperationName,
  type ReplyOf,
  type RequestOf,
} from '@kvstore/client';
import { faultsOf, problemsIn, rollingUpgradeObstacle } from '@kvstore/contract';
import { StartError } from '@kvstore/lifecycle';
import { decodeLine, tokensIn, manualPage } from '@kvstore/std';
import { readAuthorities, readIdentity } from '@kvstore/tls';
import { type Membership, type Waiting, waiting } from './observation.ts';
import { messageOf, type Store } from './reconcile.ts';
import { send } from './send.ts';

export interface StoreOptions {
  readonly endpoint: string;
  readonly user: string | undefined;
  /** The file with the password of `user`, or with the token if there is no user. */
  readonly secretFile: string;
  readonly caFile: string | undefined;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
}

/**
 * Under load a follower always trails the leader. It counts as caught up if it trails by at most
 * this long.
 */
const LAG_MS_MAX = 500;

export class RemoteStore implements Store {
  readonly #options: StoreOptions;

  /** Rejects with `StartError` if a file cannot be used. */
  static async open(options: StoreOptions): Promise<RemoteStore> {
    await createClient(options);
    return new RemoteStore(options);
  }

  private constructor(options: StoreOptions) {
    this.#options = options;
  }

  async read(): Promise<Membership | Waiting> {
    try {
      return await this.#membership();
    } catch (error) {
      if (!(error instanceof KvError)) throw error;
      const cause = error.message.replace(/\.$/, '');
      return error.code === 'UNAUTHENTICATED' || error.code === 'PERMISSION_DENIED'
        ? waiting(
            'AccessDenied',
            `The store denied the operator access: ${cause}. It needs the token, or a user with cluster:read and cluster:write.`,
          )
        : waiting(
            'NoMajority',
            `No majority of the nodes can be reached: ${cause}. Check the pods. If most volumes are lost, see ${manualPage('operate/recovery')}.`,
          );
    }
  }

  async upgradeObstacle(): Promise<string | undefined> {
    return rollingUpgradeObstacle(await this.#call('Status', {}));
  }

  async reasonsNotToStop(node: string): Promise<readonly string[]> {
    return (await this.#call('MemberCanStop', { node })).reasons ?? [];
  }

  /**
   * Adds a member. Returns false if the cluster refuses the node because its name or disk has
   * belonged to a member before.
   */
  async add(node: string): Promise<boolean> {
    try {
      await this.#call('MemberAdd', { node });
      return true;
    } catch (error) {
      if (error instanceof KvError && error.code === 'INVALID_ARGUMENT') return false;
      throw error;
    }
  }

  async remove(node: string): Promise<void> {
    await this.#call('MemberRemove', { node });
  }

  async transfer(node: string): Promise<void> {
    await this.#call('LeaderTransfer', { node });
  }

  /**
   * Combines two sources. The member list is linearizable, and says who the members are. The status
   * adds how far their storages have caught up, and is read a second time if a member trails.
   */
  async #membership(): Promise<Membership> {
    const { leader, members = [] } = (await this.#call('MemberList', {})).members ?? {};
    // The newest log index that any member has now. A member counts as caught up if its log and its
    // storage reach this index within `LAG_MS_MAX`.
    const index = Math.max(...members.map((each) => each.match_index ?? 0));
    let progress = await this.#progress(index);
    if (progress.caughtUp.length < progress.answering.length) {
      await sleep(LAG_MS_MAX);
      progress = await this.#progress(index);
    }
    const { clusterId, answering, caughtUp, problems } = progress;
    if (!leader || !clusterId) throw new KvError('NO_LEADER', 'the leader does not answer');
    return {
      kind: 'members',
      clusterId,
      leader,
      problems,
      members: members.map(({ node = '', role, healthy }) => ({
        node,
        isVoter: role === 'voter',
        isUp: healthy === true || answering.includes(node),
        isCaughtUp: caughtUp.includes(node),
      })),
    };
  }

  async #progress(index: number) {
    const status = await this.#call('Status', {});
    const problems = problemsIn(status);
    // A member has a `raft_state` only if it has answered the status request.
    const answering = (status.groups?.[0]?.members ?? []).filter((each) => each.raft_state);
    const caughtUp = answering.filter(
      ({ node, match_index: match, storage }) =>
        faultsOf(problems, node).length === 0 &&
        Math.min(match ?? 0, storage?.applied_index ?? 0) >= index,
    );
    return {
      clusterId: status.cluster_id,
      problems,
      answering: answering.map(({ node }) => node),
      caughtUp: caughtUp.map(({ node }) => node),
    };
  }

  async #call<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
  ): Promise<ReplyOf<Name>> {
    return (await createClient(this.#options)).call(name, request);
  }
}

async function createClient(options: StoreOptions): Promise<KvClient> {
  const { endpoint, user, secretFile } = options;
  const tls = await readTls(options);
  try {
    const secret = await readFile(secretFile);
    return new KvClient(endpoint, {
      ...(user === undefined
        ? { token: tokensIn(secret)[0] ?? '' }
        : { user: { username: user, password: decodeLine(secret) } }),
      retry: false,
      // Disable keep-alive, so that the Kubernetes Service picks a pod for each request. A kept
      // connection could stay with a removed node.
      fetch: (url, { body, ...request }) => send(url, { ...request, ...tls, agent: false }, body),
    });
  } catch (error) {
    const remedy = `Specify a file with the ${user === undefined ? 'token' : 'password'}.`;
    throw new StartError('CONFIGURATION', `cannot use ${secretFile}: ${messageOf(error)}`, remedy);
  }
}

async function readTls({ caFile, certFile, keyFile }: StoreOptions): Promise<RequestOptions> {
  const ca = caFile && (await readAuthorities({ option: '--ca-file', path: caFile }));
  if (certFile === undefined || keyFile === undefined) return { ca };
  const { cert, key } = await readIdentity({
    cert: { option: '--cert-file', path: certFile },
    key: { option: '--key-file', path: keyFile },
    ca: undefined,
  });
  return { ca, cert, key };
}
