/**
 * A stand-in for the scheduler and the kubelet. It binds every Pod of the control plane, runs it by `Pods`, restarts it when it
 * exits unless it is a Job's and has succeeded, reports its readiness, and ends it gracefully when it is deleted.
 *
 * A claim is a folder named by its uid, so a claim that is deleted and made again is empty. This
 * kubelet ignores affinity, resources, security contexts, and the liveness probe. A pod with an
 * unknown image stays pending. A service account is passed as a kubeconfig.
 */
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { crash } from '@kvstore/std';
import type { ConfigMap, Pod, Secret, Volume as PodVolume } from 'kubernetes-types/core/v1.js';
import { ApiError, type ControlPlane } from './control-plane.ts';
import type { PodProcess, Pods, Volume } from './pods.ts';

const SYNC_MS = 250;
const BACKOFF_MS = 10_000;

export interface RunningPod {
  readonly pod: Pod;
  readonly process: PodProcess;
  isStarted: boolean;
  /** The last reported readiness. False once the pod is deleted. */
  isReady: boolean;
}

export class Kubelet {
  /**
   * In order: `start NAME`, `ready NAME` the first time after a start, `exit NAME` and `stop NAME`.
   * Pods of Jobs are left out.
   */
  readonly events: string[] = [];
  readonly #plane: ControlPlane;
  readonly #pods: Pods;
  /** Running pods by uid. */
  readonly #running = new Map<string, RunningPod & { startMs: number; wasReady: boolean }>();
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

  /** Starts the sync loop. Errors in it become unhandled rejections, which fail the test. */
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
      // Captured before the listing, which may be stale for a sync that finishes meanwhile.
      const busy = new Set(this.#syncing.keys());
      const { items } = await this.#plane.call<{ items: Pod[] }>('GET', '/api/v1/pods');
      for (const [uid, { process }] of this.#running) {
        if (items.some(({ metadata }) => metadata!.uid === uid)) continue;
        // The pod was force-deleted.
        await process.stop('SIGKILL');
        this.#running.delete(uid);
      }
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
    if (pod.metadata!.deletionTimestamp !== undefined) return this.#terminate(pod, uid);
    if (pod.status?.phase === 'Succeeded') return;
    if (pod.spec!.nodeName === undefined) {
      const binding = {
        metadata: { name: pod.metadata!.name, uid },
        target: { kind: 'Node', name: 'stand-in' },
      };
      await this.#plane.call('POST', `${pathOf(pod)}/binding`, binding);
    }
    if (!this.#pods.images.has(pod.spec!.containers[0]!.image!)) return;
    let running = this.#running.get(uid);
    if (isOfJob(pod) && running?.process.hasExited && !running.process.hasFailed) {
      await this.#plane.call('PATCH', `${pathOf(pod)}/status`, { status: { phase: 'Succeeded' } });
      this.#running.delete(uid);
      return;
    }
    const isBackingOff = running?.process.hasFailed && Date.now() < running.startMs + BACKOFF_MS;
    if (running === undefined || (running.process.hasExited && !isBackingOff)) {
      if (running !== undefined) this.#record('exit', pod);
      const process = await this.#start(pod);
      running = {
        pod,
        process,
        startMs: Date.now(),
        isStarted: false,
        isReady: false,
        wasReady: false,
      };
      this.#running.set(uid, running);
      this.#record('start', pod);
    }
    running.isStarted ||= await running.process.passes('startupProbe');
    running.isReady = await running.process.passes('readinessProbe');
    if (running.isReady && !running.wasReady) this.#record('ready', pod);
    running.wasReady ||= running.isReady;
    await this.#report(pod, running);
  }

  #record(event: string, pod: Pod): void {
    if (!isOfJob(pod)) this.events.push(`${event} ${pod.metadata!.name}`);
  }

  async #start(pod: Pod): Promise<PodProcess> {
    const namespace = pod.metadata!.namespace!;
    const { containers, automountServiceAccountToken, serviceAccountName } = pod.spec!;
    for (const variable of containers[0]!.env ?? []) {
      const { name, key } = variable.valueFrom?.configMapKeyRef ?? {};
      if (key === undefined) continue;
      const path = `/api/v1/namespaces/${namespace}/configmaps/${name}`;
      const value = (await this.#plane.call<ConfigMap>('GET', path)).data?.[key];
      if (value === undefined) throw new ApiError(404, `${name} has no key ${key}`);
      variable.value = value;
    }
    const kubeconfig =
      automountServiceAccountToken === false
        ? undefined
        : await this.#plane.kubeconfigOf(namespace, serviceAccountName!);
    return this.#pods.start(pod, await this.#volumesOf(pod), kubeconfig);
  }

  async #report(pod: Pod, { isStarted, isReady, process }: RunningPod): Promise<void> {
    const before = pod.status?.containerStatuses?.[0];
    if (before?.ready === isReady && before.started === isStarted) return;
    const { name, image } = pod.spec!.containers[0]!;
    const containerStatuses = [
      { name, image, ready: isReady, started: isStarted, state: { running: {} } },
    ];
    const status = isReady ? 'True' : 'False';
    const conditions = [{ type: 'Ready', status, lastTransitionTime: new Date().toISOString() }];
    const podIP = process.address;
    await this.#plane.call('PATCH', `${pathOf(pod)}/status`, {
      metadata: { uid: pod.metadata!.uid },
      status: { phase: 'Running', conditions, containerStatuses, podIP, podIPs: [{ ip: podIP }] },
    });
  }

  async #terminate(pod: Pod, uid: string): Promise<void> {
    const running = this.#running.get(uid);
    if (running !== undefined) {
      running.isReady = false;
      this.#record('stop', pod);
      const [hook, ...words] = pod.spec!.containers[0]!.lifecycle?.preStop?.exec?.command ?? [];
      if (hook !== undefined) await promisify(execFile)(hook, words);
      const graceMs = pod.metadata!.deletionGracePeriodSeconds! * 1_000;
      const timer = setTimeout(() => void running.process.stop('SIGKILL').catch(crash), graceMs);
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
      const data = (await get(`secrets/${secret.secretName}`)).data!;
      const keys = secret.items?.map(({ key }) => key) ?? Object.keys(data);
      if (keys.some((key) => !(key in data))) throw new ApiError(404, 'the Secret lacks a key');
      return { files: Object.fromEntries(keys.map((key) => [key, atob(data[key]!)])) };
    }
    if (claim === undefined) return { files: {} };
    const { uid, deletionTimestamp } = (await get(`persistentvolumeclaims/${claim.claimName}`))
      .metadata!;
    if (deletionTimestamp !== undefined) throw new ApiError(404, 'the claim is being deleted');
    return { claim: uid! };
  }
}

function isOfJob({ spec }: Pod): boolean {
  return spec!.restartPolicy === 'OnFailure';
}

function pathOf({ metadata }: Pod): string {
  return `/api/v1/namespaces/${metadata!.namespace}/pods/${metadata!.name}`;
}

/** The pod has changed meanwhile, or something that it mounts does not exist yet. */
function retryLater(error: unknown): void {
  if (!(error instanceof ApiError) || ![404, 409].includes(error.status)) throw error;
}
