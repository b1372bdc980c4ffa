/**
 * Reads and updates the Kubernetes objects that the Helm chart creates for one cluster.
 *
 * The operator keeps its state in the ConfigMap `NAME-members`, so one write updates all of it:
 *
 *   seed         the initial node names, which the chart writes
 *   roster       which node each pod runs (`roster.ts`)
 *   cluster-id   the id that the cluster has reported
 *   peers        the nodes' addresses, by which the pods find each other
 *   nodes        the current members, which the pods read as `initial_cluster`
 *
 * Like the volumes, the ConfigMap outlives the KVStoreCluster, the custom resource that describes
 * the cluster.
 *
 * A pod with an empty disk waits for all of `nodes`, so it cannot found a second cluster. This
 * holds even if the original nodes have lost their volumes, or if the pod runs a version that does
 * not ask its peers.
 */
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { ConfigMap, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { KubernetesApi } from './kubernetes-api.ts';
import {
  type ObjectState,
  type PodState,
  type Waiting,
  waiting,
  type Workload,
} from './observation.ts';
import type { Resources, StoredRoster } from './reconcile.ts';
import { firstRoster, parseRoster, type Roster } from './roster.ts';

const LINK_PORT = 4300;
const REMEDY =
  'spec.statefulSet must name the StatefulSet of a Helm release with operator.enabled.';

export class ChartResources implements Resources {
  readonly #api: KubernetesApi;
  /** The name of the StatefulSet and of its headless Service. */
  readonly #name: string;

  constructor(api: KubernetesApi, name: string) {
    this.#api = api;
    this.#name = name;
  }

  async readRoster(): Promise<StoredRoster> {
    const name = `${this.#name}-members`;
    const configMap = await this.#api.get<ConfigMap>('configmaps', name);
    const { seed, roster: text, 'cluster-id': clusterId, peers, nodes } = configMap?.data ?? {};
    if (configMap === undefined || seed === undefined)
      throw new Error(`The chart's ConfigMap ${name} is missing. ${REMEDY}`);
    // Until the operator has written a roster, use `seed`, the chart's list of initial node names.
    const roster = text === undefined ? firstRoster(seed.split(' ')) : parseRoster(text);
    if (roster === undefined)
      throw new Error(
        `The roster key of the ConfigMap ${name} is damaged. List each pod's node in the value nodeNames, upgrade, then remove that key.`,
      );
    // `peers` and `nodes` are derived from the roster. It is published once all three are stored.
    const expected = this.#dataOf(roster);
    return {
      roster: { ...roster, clusterId },
      resourceVersion: stateOf(configMap).resourceVersion,
      isPublished: text !== undefined && peers === expected.peers && nodes === expected.nodes,
    };
  }

  writeRoster(roster: Roster, resourceVersion: string): Promise<void> {
    return this.#api.patch('configmaps', `${this.#name}-members`, resourceVersion, {
      data: this.#dataOf(roster),
    });
  }

  async readWorkload(count: number): Promise<Workload | Waiting> {
    const statefulSet = await this.#api.get<StatefulSet>('statefulsets', this.#name);
    if (statefulSet?.spec?.updateStrategy?.type !== 'OnDelete') {
      const cause = statefulSet ? 'does not have the update strategy OnDelete' : 'does not exist';
      return waiting('InvalidSpec', `The StatefulSet ${this.#name} ${cause}. ${REMEDY}`);
    }
    const names = Array.from({ length: count }, (_, ordinal) => `${this.#name}-${ordinal}`);
    const pods = await Promise.all(names.map((name) => this.#api.get<Pod>('pods', name)));
    const claims = await Promise.all(
      names.map((name) =>
        this.#api.get<PersistentVolumeClaim>('persistentvolumeclaims', `data-${name}`),
      ),
    );
    return {
      replicas: statefulSet.spec.replicas ?? 1,
      resourceVersion: stateOf(statefulSet).resourceVersion,
      isSynced: statefulSet.status?.observedGeneration === statefulSet.metadata?.generation,
      pods: pods.map((pod) => pod && podStateOf(pod, statefulSet)),
      claims: claims.map((claim) => claim && stateOf(claim)),
    };
  }

  scale(replicas: number, resourceVersion: string): Promise<void> {
    return this.#api.patch('statefulsets', `${this.#name}/scale`, resourceVersion, {
      spec: { replicas },
    });
  }

  evictPod(pod: ObjectState): Promise<void> {
    return this.#api.evict(pod);
  }

  deletePod(pod: ObjectState): Promise<void> {
    return this.#api.delete('pods', pod);
  }

  deleteClaim(claim: ObjectState): Promise<void> {
    return this.#api.delete('persistentvolumeclaims', claim);
  }

  /**
   * Returns the ConfigMap's data for a roster. The roster has one slot per pod, in the order of the
   * pods' ordinals. A 'retiring' slot is being removed, because the cluster shrinks. A 'clearing'
   * slot is being emptied for a new node.
   */
  #dataOf({ clusterId, ...roster }: Roster) {
    const slots = roster.slots.filter(({ phase }) => phase !== 'retiring');
    const peers = slots.map(
      ({ node }, i) => `${node}=${this.#name}-${i}.${this.#name}:${LINK_PORT}`,
    );
    // Leave out nodes whose pods have never started. Otherwise a founding node that restarts could
    // get stuck waiting for them.
    const nodes = slots.flatMap(({ node, phase }) =>
      phase === 'clearing' || phase === 'starting' ? [] : [node],
    );
    return {
      roster: JSON.stringify(roster),
      'cluster-id': clusterId,
      nodes: nodes.join(),
      peers: peers.join(),
    };
  }
}

function stateOf({ metadata = {} }: Pick<Pod, 'metadata'>): ObjectState {
  const { name = '', uid = '', resourceVersion = '', deletionTimestamp } = metadata;
  return { name, uid, resourceVersion, isDeleting: deletionTimestamp !== undefined };
}

function podStateOf(pod: Pod, { spec, status }: StatefulSet): PodState {
  const { conditions = [], containerStatuses = [] } = pod.status ?? {};
  const ready = conditions.find(({ type }) => type === 'Ready');
  const readyMs = Date.now() - Date.parse(ready?.lastTransitionTime ?? '');
  return {
    ...stateOf(pod),
    isStarted: containerStatuses.some(({ name, started }) => name === 'kvstore' && started),
    isAvailable: ready?.status === 'True' && readyMs >= (spec?.minReadySeconds ?? 0) * 1_000,
    isOutdated: pod.metadata?.labels?.['controller-revision-hash'] !== status?.updateRevision,
  };
}
