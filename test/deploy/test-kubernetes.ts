/**
 * A Kubernetes for tests: a real control plane, pods as processes, and stand-ins for cert-manager and for the routing of a Service.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { Service } from 'kubernetes-types/core/v1.js';
import { eventually } from '@kvstore/testing';
import { root } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { ControlPlane } from './control-plane.ts';
import { Kubelet } from './kubelet.ts';
import { type CertificateSpec, type Files, Pods } from './pods.ts';

const ROLLOUT_MS = 480_000;

export class TestKubernetes {
  readonly #directory = temporaryDirectory();
  readonly plane = new ControlPlane(join(this.#directory.path, 'control-plane'));
  readonly pods = new Pods(join(this.#directory.path, 'pods'));
  readonly kubelet = new Kubelet(this.plane, this.pods);
  /** The token that every store uses. */
  readonly token = randomBytes(32).toString('hex');
  readonly #authorities = getCACertificates();
  readonly #services: Server[] = [];

  async start(): Promise<void> {
    await this.plane.start();
    for (const kind of ['Issuer', 'Certificate']) await this.plane.define('cert-manager.io', kind);
    this.kubelet.start();
  }

  async stop(): Promise<void> {
    for (const service of this.#services) service.close();
    await this.kubelet.stop();
    await this.plane.stop();
    setDefaultCACertificates(this.#authorities);
    this.#directory.remove();
  }

  /**
   * Creates the Secret that a user would, and the Secret of the Certificate `name`, which this
   * process then trusts.
   */
  async createSecrets(namespace: string, name: string, more: Files = {}): Promise<void> {
    const create = (secret: string, stringData: Files) =>
      this.plane.call('POST', `/api/v1/namespaces/${namespace}/secrets`, {
        metadata: { name: secret },
        stringData,
      });
    const { spec } = await this.plane.call<{
      spec: CertificateSpec;
    }>('GET', `/apis/cert-manager.io/v1/namespaces/${namespace}/certificates/${name}`);
    const files = this.pods.issue(spec);
    setDefaultCACertificates([files['ca.crt']!]);
    await create(spec.secretName, files);
    const secret = randomBytes(32).toString('hex');
    await create(name, { 'cluster-secret': secret, token: this.token, ...more });
  }

  /** Resolves with a URL whose connections go to the ready pods of the Service in turn, at its first port. */
  async expose(namespace: string, name: string): Promise<string> {
    const path = `/api/v1/namespaces/${namespace}/services/${name}`;
    const { selector, ports } = (await this.plane.call<Service>('GET', path)).spec!;
    const { name: scheme, port, targetPort } = ports![0]!;
    let turn = 0;
    const server = createServer((near) => {
      const ready = this.kubelet.running.filter(
        ({ pod: { metadata }, isReady }) =>
          isReady &&
          metadata!.namespace === namespace &&
          Object.entries(selector!).every(([label, value]) => metadata!.labels![label] === value),
      );
      const target = ready[turn++ % ready.length]?.process;
      if (target === undefined) return void near.destroy();
      const far = connect(target.portOf(targetPort!), target.address);
      near.on('error', () => far.destroy()).pipe(far);
      far.on('error', () => near.destroy()).pipe(near);
    });
    this.#services.push(server);
    const address = this.pods.addService(namespace, name);
    await once(server.listen(port, address), 'listening');
    return `${scheme}://${address}:${port}`;
  }

  /** Waits until the StatefulSet has exactly its replicas, all of them updated and available. */
  untilRolledOut(namespace: string, name: string): Promise<void> {
    const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`;
    return this.until(`${name} is rolled out`, async () => {
      const { metadata, spec, status } = await this.plane.call<StatefulSet>('GET', path);
      const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
      const isCurrent = status?.observedGeneration === metadata!.generation;
      return isCurrent && counts.every((count) => count === spec!.replicas);
    });
  }

  /** Runs `kvstore` in a pod, once that runs. */
  async exec(pod: string, ...words: readonly string[]): Promise<string> {
    const find = () => this.kubelet.running.find((each) => each.pod.metadata!.name === pod);
    await this.until(`${pod} runs`, () => find() !== undefined);
    return find()!.process.kvstore(words);
  }

  /** Runs the command by which the manual founds a store with the plain manifests. */
  initByManual(): Promise<string> {
    const manual = readFileSync(join(root, 'docs/reference/kubernetes-rules.md'), 'utf8');
    return this.exec(
      'kvstore-0',
      .../-- kvstore (init [^`]*)\n`/.exec(manual)![1]!.split(/[\s\\]+/),
    );
  }

  until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const report = () =>
      `${what}\n${this.kubelet.events.join()}\n${this.pods.output.slice(-8_000)}`;
    return eventually(report, condition, ROLLOUT_MS);
  }
}

/** The events of the kubelet when three pods are replaced one at a time. */
export function rollingUpdateOf(name: string): readonly string[] {
  return [2, 1, 0].flatMap((n) => ['stop', 'start', 'ready'].map((what) => `${what} ${name}-${n}`));
}
