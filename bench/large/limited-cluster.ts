/** A cluster of nodes with limited memory. It begins as one node without a limit, which is the fastest to fill. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@kvstore/testing';
import type { Teardown } from '../teardown.ts';
import { copySegments } from './copy-segments.ts';
import { LimitedNode, type NodeOptions } from './limited-node.ts';

type ClusterOptions = Pick<NodeOptions, 'checkout' | 'memoryBytes' | 'variables'>;

interface Members {
  readonly leader?: string;
  readonly members?: readonly { readonly node: string; readonly role: string }[];
}

export class LimitedCluster {
  readonly nodes = new Set<LimitedNode>();
  readonly #options: ClusterOptions;
  readonly #teardown: Teardown;
  readonly #directory: string;
  readonly #peers: string[] = [];

  constructor(options: ClusterOptions, teardown: Teardown) {
    this.#options = options;
    this.#teardown = teardown;
    this.#directory = teardown.temporaryDirectory();
  }

  async start(): Promise<void> {
    writeFileSync(this.#secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
    const first = await this.#createNode();
    first.startForFill();
    await first.serving();
  }

  /** Restarts the first node within its limit, and adds two with copies of its files. */
  async grow(): Promise<void> {
    const first = await this.leader();
    await first.kill();
    const others = [await this.#createNode(), await this.#createNode()];
    await Promise.all(
      others.map((node) => copySegments(first.storageDirectory, node.storageDirectory)),
    );
    for (const node of this.nodes) await node.evictFiles();
    first.start();
    await first.serving();
    for (const node of others) await this.#add(node);
  }

  async leader(): Promise<LimitedNode> {
    const nodes = [...this.nodes];
    const asked = nodes[0] as LimitedNode;
    let found: LimitedNode | undefined;
    await asked.until('led', async () => {
      const { leader } = await membersOf(asked);
      found = nodes.find(({ name }) => name === leader);
      return found !== undefined;
    });
    return found as LimitedNode;
  }

  otherThan(node: LimitedNode): LimitedNode {
    return [...this.nodes].find((each) => each !== node) as LimitedNode;
  }

  /** Starts a new node, and resolves to it when it votes and has caught up. */
  async #add(added: LimitedNode): Promise<LimitedNode> {
    const leader = await this.leader();
    added.start();
    const request = { method: 'POST', body: JSON.stringify({ node: added.name }) };
    await added.until('a member', () => changeMembers(leader, '', request));
    await added.until('a voter', async () => {
      const { members } = await membersOf(leader);
      return members?.some(({ node, role }) => node === added.name && role === 'voter');
    });
    await added.serving();
    await added.caughtUpWith(leader);
    return added;
  }

  /** Deletes the disk of `lost`, removes that member, and adds another one. */
  async replace(lost: LimitedNode): Promise<LimitedNode> {
    this.nodes.delete(lost);
    await lost.destroy();
    const leader = await this.leader();
    await leader.until(`rid of ${lost.name}`, () =>
      changeMembers(leader, `/${lost.name}`, { method: 'DELETE' }),
    );
    return this.#add(await this.#createNode());
  }

  async destroy(): Promise<void> {
    await Promise.all([...this.nodes].map((node) => node.destroy()));
  }

  get #secretFile(): string {
    return join(this.#directory, 'cluster-secret');
  }

  async #createNode(): Promise<LimitedNode> {
    const name = `node-${this.#peers.length + 1}`;
    this.#peers.push(`${name}=127.0.0.1:${await freePort()}`);
    const options = {
      ...this.#options,
      name,
      directory: join(this.#directory, name),
      ports: { http: await freePort(), grpc: await freePort(), metrics: await freePort() },
      variables: {
        KVSTORE_INITIAL_CLUSTER: 'node-1',
        KVSTORE_PEERS: this.#peers.join(','),
        KVSTORE_CLUSTER_SECRET_FILE: this.#secretFile,
        ...this.#options.variables,
      },
    };
    const node = new LimitedNode(options, this.#teardown);
    this.nodes.add(node);
    return node;
  }
}

/** Returns false if the change was refused and may be retried. */
async function changeMembers({ http }: LimitedNode, path: string, request: RequestInit) {
  const answer = await fetch(`${http}/api/v1/admin/members${path}`, request);
  await answer.arrayBuffer();
  return answer.ok;
}

async function membersOf({ http }: LimitedNode): Promise<Members> {
  return (await (await fetch(`${http}/api/v1/admin/members`)).json()) as Members;
}
