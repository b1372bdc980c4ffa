/** Gives the cluster of a `FaultSite` a standby and a witness from the installed package, and writes to both regions. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpClient, textAnswer } from '@kvstore/outbound';
import { crash } from '@kvstore/std';
import { eventually, TcpProxy } from '@kvstore/testing';
import { portOf, type Proxied, proxied } from '../../faults/inject/dependencies.ts';
import type { Need, Preparation, FaultSite } from '../../faults/site.ts';
import { startInstalled } from '../../support/installed-package.ts';
import type { Member } from '../../support/member.ts';

export type Variables = Readonly<Record<string, string>>;
type Fields = Record<string, unknown>;
type RegionName = 'primary' | 'standby';

interface Ack {
  readonly region: RegionName;
  readonly key: string;
}

/** The proxy is that of the witness. */
interface OtherSites extends Proxied {
  readonly toStandby: TcpProxy;
  readonly variables: Variables;
  readonly beforeStop: Preparation['beforeStop'];
}

export const LEASE_MS = 9_000;
const WAIT_MS = 11_250;
/** The manual allows 20 seconds in addition to the lease and the wait. */
export const TAKEOVER_MS_MAX = LEASE_MS + WAIT_MS + 20_000;
const REQUEST_MS_MAX = 3_000;
const ANSWER_BYTES_MAX = 1024 * 1024;

/** Has to be the last of a site's needs. */
export const otherSites: Need<OtherSites> = async (preparation) => {
  const { folder, setVariables, beforeStop, onStop } = preparation;
  const witness = await proxied(preparation, async (dataDir) => {
    const node = await startInstalled({ dataDir });
    return { port: portOf(node.rest), stop: () => node.kill() };
  });
  const toStandby = await TcpProxy.start(0);
  toStandby.refuse();
  onStop(() => toStandby.close());
  const token = join(folder, 'token');
  const variables = {
    KVSTORE_FAILOVER_WITNESS: witness.url,
    KVSTORE_FAILOVER_PROMISE: `${LEASE_MS}ms`,
    KVSTORE_FAILOVER_WAIT: `${WAIT_MS}ms`,
    ...(existsSync(token) && { KVSTORE_AUTH_TOKEN_FILE: token, KVSTORE_MIRROR_TOKEN_FILE: token }),
  };
  setVariables({ ...variables, KVSTORE_MIRROR_PEER: `http://127.0.0.1:${toStandby.port}` });
  return { ...witness, toStandby, variables, beforeStop };
};

export class GuardedPrimary {
  /** The acknowledged writes, in the order of their answers. */
  readonly acks: Ack[] = [];
  readonly site: FaultSite;
  readonly standby: Member;
  readonly #client: HttpClient;
  readonly #headers: Variables;
  #isStopped = false;

  private constructor(site: FaultSite, standby: Member, env: Variables) {
    const { KVSTORE_AUTH_TOKEN_FILE: tokenFile } = env;
    const [ca, cert, key] = ['CA', 'CERT', 'KEY']
      .map((kind) => env[`KVSTORE_MIRROR_${kind}_FILE`])
      .map((file) => (file === undefined ? undefined : readFileSync(file)));
    const tls = { ca, cert, key };
    this.site = site;
    this.standby = standby;
    this.#client = new HttpClient({ tls: () => tls, keepAlive: true });
    this.#headers = tokenFile ? { authorization: `Bearer ${readFileSync(tokenFile, 'utf8')}` } : {};
  }

  /** Resolves when a failover is possible. The standby and the writers end with the site. */
  static async start(
    site: FaultSite,
    writePauseMs: number,
    standbyVariables: Variables = {},
  ): Promise<GuardedPrimary> {
    const { toStandby, variables, beforeStop } = site.provided(otherSites);
    const peer = site.cluster.http.join(',');
    const env = {
      ...variables,
      KVSTORE_MIRROR_PEER: peer,
      ...(peer.startsWith('https:') && mirrorTlsVariables(site)),
      ...standbyVariables,
    };
    const standby = await startInstalled({ dataDir: join(site.folder, 'standby'), env });
    const regions = new GuardedPrimary(site, standby, env);
    beforeStop(() => regions.#stop());
    toStandby.redirect(portOf(standby.rest));
    toStandby.heal();
    let answer: Fields = {};
    await eventually(
      () => `the standby follows: ${JSON.stringify(answer)}`,
      async () =>
        'role' in (answer = await regions.call('standby', 'POST', 'admin/mirror/follow', '{}')),
    );
    await regions.untilProtected();
    for (const region of ['primary', 'standby'] as const)
      regions.#keepWriting(region, writePauseMs).catch(crash);
    await regions.nextWriter();
    return regions;
  }

  /** The regions that have acknowledged writes, with an entry for each change between them. */
  get writers(): readonly RegionName[] {
    return this.acks
      .map(({ region }) => region)
      .filter((region, at, all) => region !== all[at - 1]);
  }

  /** Resolves with the region that acknowledges the next write. */
  async nextWriter(timeoutMs = TAKEOVER_MS_MAX): Promise<RegionName> {
    const count = this.acks.length;
    try {
      await eventually('a write is acknowledged', () => this.acks.length > count, timeoutMs);
    } catch (cause) {
      throw new Error(`no region takes writes: ${JSON.stringify(await this.#statuses())}`, {
        cause,
      });
    }
    return (this.acks[count] as Ack).region;
  }

  status(region: RegionName): Promise<Fields> {
    return this.call(region, 'GET', 'admin/failover');
  }

  async untilProtected(): Promise<void> {
    let shown: Fields[] = [];
    await eventually(
      () => `the standby can take over: ${JSON.stringify(shown)}`,
      async () => {
        shown = await this.#statuses();
        const isWell = shown.every(({ peer, witness }) => peer === 'ok' && witness === 'ok');
        return isWell && shown[1]?.['role'] === 'standby';
      },
    );
  }

  /** Tries the region's gateways until one succeeds. A failure has the field `code`. */
  async call(region: RegionName, method: string, path: string, body?: string): Promise<Fields> {
    let answer: Fields = {};
    for (const origin of region === 'primary' ? this.site.cluster.http : [this.standby.rest]) {
      const request = {
        method,
        body,
        headers: this.#headers,
        signal: AbortSignal.timeout(REQUEST_MS_MAX),
      };
      answer = await this.#client
        .send(new URL(`/api/v1/${path}`, origin), request, textAnswer(ANSWER_BYTES_MAX))
        .then(({ text }) => JSON.parse(text) as Fields)
        .catch((error: unknown) => ({ code: String(error) }));
      if (!('code' in answer) || this.#isStopped) break;
    }
    return answer;
  }

  #statuses(): Promise<Fields[]> {
    return Promise.all([this.status('primary'), this.status('standby')]);
  }

  async #keepWriting(region: RegionName, pauseMs: number): Promise<void> {
    for (let count = 0; !this.#isStopped; count++) {
      const key = `${region}-${count}`;
      const answer = await this.call(region, 'PUT', `keys/${key}?namespace=writers`, '{}');
      if ('revision' in answer && !('code' in answer)) this.acks.push({ region, key });
      await sleep(pauseMs);
    }
  }

  async #stop(): Promise<void> {
    this.#isStopped = true;
    this.#client.close();
    await this.standby.kill();
  }
}

/** The standby uses the same TLS files as the site's other clients. */
function mirrorTlsVariables({ folder, clientVariables }: FaultSite): Variables {
  const files = { KVSTORE_CA_FILE: join(folder, 'tls/ca.crt'), ...clientVariables };
  return Object.fromEntries(
    Object.entries(files).map(([name, file]) => [
      name.replace('KVSTORE_', 'KVSTORE_MIRROR_'),
      file,
    ]),
  );
}
