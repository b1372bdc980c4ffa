/**
 * Requests to the API server, within one namespace. Kubernetes' client library supplies the configuration and the credentials. Its
 * generated API classes are left out for their size (docs/dependencies.md).
 */
import type { RequestOptions } from 'node:https';
import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { StartError } from '@kvstore/lifecycle';
import type { ObjectState } from './observation.ts';
import { BudgetError, ConflictError, messageOf } from './reconcile.ts';
import { send } from './send.ts';

const GROUPS = {
  pods: 'api/v1',
  persistentvolumeclaims: 'api/v1',
  configmaps: 'api/v1',
  statefulsets: 'apis/apps/v1',
  kvstoreclusters: 'apis/kvstore.internal/v1alpha1',
} as const;

type Resource = keyof typeof GROUPS;

const TIMEOUT_MS = 15_000;
const CONFIG_REMEDY = 'Specify a valid file with --kubeconfig, or run the operator in a pod.';

class StatusError extends Error {
  override readonly name = 'StatusError';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export class KubernetesApi {
  readonly #config = new KubeConfig();
  readonly #server: string;
  readonly #namespace: string;

  /**
   * Throws `StartError`. Avoids `loadFromDefault`, which falls back to the user's current context,
   * then to localhost:8080.
   */
  constructor(kubeconfig: string | undefined, namespace: string, env: NodeJS.ProcessEnv) {
    try {
      if (kubeconfig !== undefined) this.#config.loadFromFile(kubeconfig);
      else if (env['KUBERNETES_SERVICE_HOST']) this.#config.loadFromCluster();
    } catch (error) {
      // Keep only the first line. The others quote the file, which contains credentials.
      const [cause] = messageOf(error).split('\n');
      throw new StartError('CONFIGURATION', `cannot load the kubeconfig: ${cause}`, CONFIG_REMEDY);
    }
    const server = this.#config.getCurrentCluster()?.server;
    if (server === undefined) {
      const cause = kubeconfig
        ? `${kubeconfig} has no current context with a cluster`
        : 'no Kubernetes cluster is configured';
      throw new StartError('CONFIGURATION', cause, CONFIG_REMEDY);
    }
    this.#server = server.replace(/\/$/, '');
    this.#namespace = namespace;
  }

  /** Returns undefined if the object does not exist. */
  async get<Found>(resource: Resource, name: string): Promise<Found | undefined> {
    const text = await this.#request('GET', resource, name);
    return text === undefined ? undefined : (JSON.parse(text) as Found);
  }

  /**
   * Applies a merge patch if the object still has `resourceVersion`. `name` may end in a
   * subresource. Rejects with `ConflictError` if the object has changed or is gone.
   */
  async patch(
    resource: Resource,
    name: string,
    resourceVersion: string,
    patch: object,
  ): Promise<void> {
    await this.#request('PATCH', resource, name, { metadata: { resourceVersion }, ...patch });
  }

  /** Rejects with `ConflictError` if the object has changed or is gone. */
  async delete(
    resource: Resource,
    { name, uid, resourceVersion }: Readonly<Record<'name' | 'uid' | 'resourceVersion', string>>,
  ): Promise<void> {
    await this.#request('DELETE', resource, name, { preconditions: { uid, resourceVersion } });
  }

  /**
   * Deletes the pod if its disruption budget allows that.
   * Rejects with `BudgetError` or `ConflictError`.
   *
   * There is no precondition on `resourceVersion`, which changes with every update of the pod's
   * status. Such a precondition would often fail, and Kubernetes would still count the failed
   * eviction against the disruption budget.
   */
  async evict({ name, uid }: ObjectState): Promise<void> {
    try {
      await this.#request('POST', 'pods', `${name}/eviction`, {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name },
        deleteOptions: { preconditions: { uid } },
      });
    } catch (error) {
      const status = error instanceof StatusError ? error.status : undefined;
      // Kubernetes answers 429 if the disruption budget forbids the eviction.
      if (status !== 429) throw error;
      throw new BudgetError(`Waiting until the disruption budget allows a restart of ${name}.`);
    }
  }

  async #request(
    method: string,
    resource: Resource,
    name: string,
    body?: object,
  ): Promise<string | undefined> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const options: RequestOptions = {
      method,
      headers: { 'content-type': type, 'user-agent': 'kvstore-operator' },
      signal: AbortSignal.timeout(TIMEOUT_MS),
    };
    await this.#config.applyToHTTPSOptions(options);
    // Use Node's default agent unless a proxy is needed, because the library's agent opens a new
    // connection for each request.
    if (!this.#config.getCurrentCluster()?.proxyUrl) delete options.agent;
    const url = `${this.#server}/${GROUPS[resource]}/namespaces/${this.#namespace}/${resource}/${name}`;
    const what = `${method} ${resource}/${name}`;
    const answer = await send(url, options, body && JSON.stringify(body)).catch(
      (cause: unknown) => {
        throw new Error(
          `${what} failed: ${messageOf(cause)}. Check that ${this.#server} can be reached.`,
          { cause },
        );
      },
    );
    const { status } = answer;
    if (status < 300) return answer.text();
    if (status === 404 && method === 'GET') return undefined;
    if (status === 404 || status === 409) throw new ConflictError(what);
    const remedy =
      status === 401 || status === 403
        ? " Check spec.statefulSet, and the operator's service account and Role."
        : '';
    throw new StatusError(
      status,
      `${what} failed with ${status}: ${causeIn(await answer.text())}.${remedy}`,
    );
  }
}

function causeIn(text: string): string {
  try {
    return (JSON.parse(text) as { readonly message: string }).message;
  } catch {
    return text.slice(0, 200);
  }
}
