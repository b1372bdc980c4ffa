/**
 * A stand-in for the scheduler and the kubelet. It binds every Pod of the control plane, runs it by `Pods`, restarts it when it
 * exits, reports its readiness, and ends it gracefully when it is deleted.
 *
 * A claim is a folder named by its uid, so a claim that is deleted and made again is empty. It ignores affinity, resources,
 * security contexts, and the probes of startup and liveness.
 */
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { ConfigMap, Pod, Secret, Volume as PodVolume } from 'kubernetes-types/core/v1.js';
import { ApiError, type ControlPlane } from './control-plane.ts';
import type { PodProcess, Pods, Volume } from './pods.ts';

const SYNC_MS = 250;

export interface RunningPod {
  readonly pod: Pod;
  readonly process: PodProcess;
  /** As last reported. False from its deletion on. */
  isReady: boolean;
}

export class Kubelet {
  /** In order: `start NAME`, `ready NAME` the first time after a start, `exit NAME` and `stop NAME`. */
  readonly events: string[] = [];
  readonly #plane: ControlPlane;
  readonly #pods: Pods;
  /** By uid. */
  readonly #running = new Map<string, RunningPod & { wasReady: boolean }>();
  readonly #syncing = new Map<string, Promise<void>>();
  #loop: Promise<void> | undefined;
  #isStopped = false;

  constructor(plane: ControlPlane, pods: Pods) {
    this.#plane = plane;
    this.#pods = pods;
  }

  get running(): readonly RunningPod[] {
    return [...this.#running.values()];
  }

  /** Its errors are unhandled rejections, which fail the test. */
  start(): void {
    this.#loop = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.allSettled([this.#loop]);
    await Promise.allSettled(this.#syncing.values());
    await this.#pods.killAll();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      // Why first: the listing may be older than the end of a sync.
      const busy = new Set(this.#syncing.keys());
      const { items } = await this.#plane.call<{ items: Pod[] }>('GET', '/api/v1/pods');
      for (const pod of items) {
        const uid = pod.metadata!.uid!;
        if (busy.has(uid)) continue;
        const sync = this.#sync(pod, uid).catch(retryLater);
        this.#syncing.set(
          uid,
          sync.finally(() => this.#syncing.delete(uid)),
        );
      }
      await sleep(SYNC_MS);
    }
  }

  async #sync(pod: Pod, uid: string): Promise<void> {
    const { name, deletionTimestamp } = pod.metadata!;
    if (deletionTimestamp !== undefined) return this.#terminate(pod, uid);
    if (pod.spec!.nodeName === undefined) {
      const binding = { metadata: { name, uid }, target: { kind: 'Node', name: 'stand-in' } };
      await this.#plane.call('POST', `${pathOf(pod)}/binding`, binding);
    }
    let running = this.#running.get(uid);
    if (running === undefined || running.process.hasExited) {
      if (running !== undefined) this.events.push(`exit ${name}`);
      const process = this.#pods.start(pod, await this.#volumesOf(pod));
      running = { pod, process, isReady: false, wasReady: false };
      this.#running.set(uid, running);
      this.events.push(`start ${name}`);
    }
    running.isReady = await running.process.passes('readinessProbe');
    if (running.isReady && !running.wasReady) this.events.push(`ready ${name}`);
    running.wasReady ||= running.isReady;
    await this.#report(pod, running);
  }

  async #report(pod: Pod, { isReady, process }: RunningPod): Promise<void> {
    const status = isReady ? 'True' : 'False';
    if (pod.status?.conditions?.find(({ type }) => type === 'Ready')?.status === status) return;
    const conditions = [{ type: 'Ready', status, lastTransitionTime: new Date().toISOString() }];
    const podIP = process.address;
    await this.#plane.call('PATCH', `${pathOf(pod)}/status`, {
      metadata: { uid: pod.metadata!.uid },
      status: { phase: 'Running', conditions, podIP, podIPs: [{ ip: podIP }] },
    });
  }

  async #terminate(pod: Pod, uid: string): Promise<void> {
    const running = this.#running.get(uid);
    if (running !== undefined) {
      running.isReady = false;
      this.events.push(`stop ${pod.metadata!.name}`);
      const [hook, ...words] = pod.spec!.containers[0]!.lifecycle?.preStop?.exec?.command ?? [];
      if (hook !== undefined) await promisify(execFile)(hook, words);
      const graceMs = pod.metadata!.deletionGracePeriodSeconds! * 1_000;
      const timer = setTimeout(() => void running.process.stop('SIGKILL'), graceMs);
      await running.process.stop();
      clearTimeout(timer);
      this.#running.delete(uid);
    }
    const now = { gracePeriodSeconds: 0, preconditions: { uid } };
    await this.#plane.call('DELETE', pathOf(pod), now);
  }

  async #volumesOf({ metadata, spec }: Pod): Promise<Record<string, Volume>> {
    const volumes = spec!.volumes!.map(
      async (each) => [each.name, await this.#volumeOf(metadata!.namespace!, each)] as const,
    );
    return Object.fromEntries(await Promise.all(volumes));
  }

  async #volumeOf(namespace: string, volume: PodVolume): Promise<Volume> {
    const get = (path: string) =>
      this.#plane.call<ConfigMap | Secret>('GET', `/api/v1/namespaces/${namespace}/${path}`);
    const { configMap, secret, persistentVolumeClaim: claim } = volume;
    if (configMap) return { files: (await get(`configmaps/${configMap.name}`)).data! };
    if (secret) {
      const entries = Object.entries((await get(`secrets/${secret.secretName}`)).data!);
      return { files: Object.fromEntries(entries.map(([key, value]) => [key, atob(value)])) };
    }
    if (claim === undefined) return { files: {} };
    const { uid, deletionTimestamp } = (await get(`persistentvolumeclaims/${claim.claimName}`))
      .metadata!;
    if (deletionTimestamp !== undefined) throw new ApiError(404, 'the claim is being deleted');
    return { claim: uid! };
  }
}

function pathOf({ metadata }: Pod): string {
  return `/api/v1/namespaces/${metadata!.namespace}/pods/${metadata!.name}`;
}

/** The pod has changed meanwhile, or something that it mounts does not exist yet. */
function retryLater(error: unknown): void {
  if (!(error instanceof ApiError) || ![404, 409].includes(error.status)) throw error;
}
