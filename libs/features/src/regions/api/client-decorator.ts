/** The members of `KvCluster` that a client in front of another one passes on unchanged. */
import type { KvCluster } from '@kvstore/cluster-client';
import type { DefinitionKinds } from '@kvstore/state-machine';

export class ClientDecorator {
  readonly admin: KvCluster['admin'];
  readonly #client: KvCluster;

  constructor(client: KvCluster) {
    this.#client = client;
    this.admin = client.admin;
  }

  get notReadyReason(): string | undefined {
    return this.#client.notReadyReason;
  }

  get definitionKinds(): DefinitionKinds {
    return this.#client.definitionKinds;
  }

  get featureLevel(): number {
    return this.#client.featureLevel;
  }

  get logTimeMs(): number {
    return this.#client.logTimeMs;
  }

  get upgradePending(): readonly string[] {
    return this.#client.upgradePending;
  }
}
