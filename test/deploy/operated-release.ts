/** A release of the chart with its operator, which runs as a Deployment with the chart's service account. */
import { join } from 'node:path';
import { KvClient, type KvClientOptions } from '@kvstore/client';
import type { KvStoreCluster } from '../../apps/operator/src/status.ts';
import { root } from '../support/member.ts';
import { Writers } from '../support/workloads/writers.ts';
import { CHART } from './chart.ts';
import type { Files, PodProcess } from './pods.ts';
import { TestKubernetes } from './test-kubernetes.ts';

const PATH = '/apis/kvstore.internal/v1alpha1/namespaces/default/kvstoreclusters/kvstore';
const WRITE_PAUSE_MS = 100;

export class OperatedRelease {
  readonly kube = new TestKubernetes();
  kv!: KvClient;
  writers!: Writers;
  /** Called when an operator has carried out a step. */
  onStep: ((kind: string, operator: PodProcess) => void) | undefined;
  #values: object = { minReadySeconds: 0 };

  async install(values: object, secrets: Files = {}): Promise<void> {
    const { kube } = this;
    await kube.start();
    kube.pods.images.set('kvstore:2', root);
    kube.pods.onLine = (pod, line, process) => {
      const kind = /"operation":"([\w-]+)"/.exec(line)?.[1];
      if (pod.includes('operator') && kind !== undefined) this.onStep?.(kind, process);
    };
    await kube.plane.run('kubectl', ['apply', '-f', join(CHART, '../kvstorecluster-crd.yaml')]);
    await kube.until('the resource is served', () =>
      this.kubectl('get kvstoreclusters').then(
        () => true,
        () => false,
      ),
    );
    await this.upgrade(values);
    await kube.createSecrets('default', 'kvstore', secrets);
  }

  async startWriters(more: KvClientOptions = {}): Promise<void> {
    const http = await this.kube.expose('default', 'kvstore-client');
    const options = { token: this.kube.token, timeout: '120s', ...more } as const;
    this.kv = new KvClient(http, options);
    await this.kube.until('it serves', () => this.voters().then(Boolean, () => false));
    this.writers = new Writers(http, { count: 2, client: options, pauseMs: WRITE_PAUSE_MS });
  }

  /** Keeps the values of earlier calls. */
  async upgrade(changes: object): Promise<void> {
    const values = { ...this.#values, ...changes };
    const words = ['upgrade', '--install', 'kvstore', CHART, '--values=-'];
    await this.kube.plane.run('helm', words, JSON.stringify(values));
    this.#values = values;
  }

  kubectl(line: string): Promise<string> {
    return this.kube.plane.run('kubectl', line.split(' '));
  }

  async setSpec(spec: object): Promise<void> {
    await this.kube.plane.call('PATCH', PATH, { spec });
  }

  /** The numbers in the voters' names, as the store lists them. */
  async voters(): Promise<number[]> {
    const { members = [] } = (await this.kv.call('MemberList', {})).members!;
    const voters = members.filter(({ role }) => role === 'voter');
    return voters.map(({ node }) => Number(node!.slice('node-'.length))).toSorted((a, b) => a - b);
  }

  /** The kubelet's events for the nodes. */
  get events(): string[] {
    return this.kube.kubelet.events.filter((event) => !event.includes('operator'));
  }

  /** Waits until the Ready condition has this reason, and returns its message. */
  async untilState(reason: string): Promise<string> {
    let message = '';
    await this.kube.until(reason, async () => {
      const { metadata, status } = await this.kube.plane.call<KvStoreCluster>('GET', PATH);
      const ready = status?.conditions.find(({ type }) => type === 'Ready');
      message = ready?.message ?? '';
      return ready?.reason === reason && ready.observedGeneration === metadata.generation;
    });
    return message;
  }

  /** Waits until exactly these nodes vote, each with an updated pod and a claim. */
  async untilVoters(...numbers: readonly number[]): Promise<void> {
    await this.kube.until(
      `the voters are ${numbers.join()}`,
      async () => (await this.voters().catch(() => [])).join() === numbers.join(),
    );
    await this.kube.untilRolledOut('default', 'kvstore');
    await this.untilState('Reconciled');
    expect(await this.voters()).toEqual(numbers);
    expect((await this.kubectl('get pvc -o name')).match(/data-/g)).toHaveLength(numbers.length);
  }
}
