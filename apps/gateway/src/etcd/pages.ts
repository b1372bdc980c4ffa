/**
 * etcd's pages for probes and monitoring, which need no credentials. Liveness never depends on the
 * cluster: restarting a gateway does not bring a quorum back.
 */
import type { ServerResponse } from 'node:http';
import { GrpcStatus } from '@kvstore/contract';
import { answerMetrics, type MetricSource } from '@kvstore/metrics';
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from '@kvstore/features/etcd/api';
import { answerError, answerJson } from './json-exchange.ts';

export interface PageSources {
  readonly metrics: MetricSource;
  /** Returns the reason why the gateway is not ready, or undefined if it is ready. */
  readonly whyNotReady: () => string | undefined;
  /** Resolves to the reason why a serializable read fails, if it does. Never rejects. */
  readonly whyNotReadable: () => Promise<string | undefined>;
}

/**
 * etcd's names for the checks of each probe. The check of `livez` is only listed, and never run.
 * `data_corruption` needs no test of its own: a damaged storage serves no reads, so the read check
 * covers it.
 */
const CHECKS = new Map([
  ['livez', ['serializable_read']],
  ['readyz', ['data_corruption', 'serializable_read', 'linearizable_read']],
]);

export async function servePage(
  url: string,
  response: ServerResponse,
  sources: PageSources,
): Promise<void> {
  const [path = '', search] = url.split('?');
  const query = new URLSearchParams(search);
  if (path === '/metrics') return answerMetrics(response, sources.metrics);
  if (path === '/version') {
    const versions = { etcdserver: ETCD_VERSION, etcdcluster: ETCD_CLUSTER_VERSION };
    return answerJson(response, 200, JSON.stringify(versions));
  }
  if (path === '/health') {
    const reason = query.get('serializable') === 'true' ? undefined : sources.whyNotReady();
    const body = { health: String(reason === undefined), reason: reason ?? '' };
    return answerJson(response, reason === undefined ? 200 : 503, JSON.stringify(body));
  }
  // A path such as `/readyz` selects all checks of the probe, and `/readyz/NAME` selects one.
  const [, probe = ''] = path.split('/');
  const allChecks = CHECKS.get(probe) ?? [];
  const selected =
    path === `/${probe}` ? allChecks : allChecks.filter((name) => path === `/${probe}/${name}`);
  if (selected.length === 0)
    return answerError(response, { code: GrpcStatus.notFound, message: 'Not Found' });
  const checks = selected.filter((name) => !query.getAll('exclude').includes(name));
  const reason = probe === 'livez' ? undefined : await runReadinessChecks(checks, sources);
  const passed = query.has('verbose') ? checks.map((name) => `[+]${name} ok\n`).join('') : '';
  response.writeHead(reason === undefined ? 200 : 503, { 'content-type': 'text/plain' });
  response.end(reason === undefined ? `${passed}ok\n` : `${reason}\n`);
}

/**
 * Runs only the strictest of the selected checks. The gateway's readiness stands in for
 * `linearizable_read`.
 */
async function runReadinessChecks(
  checks: readonly string[],
  sources: PageSources,
): Promise<string | undefined> {
  if (checks.includes('linearizable_read')) return sources.whyNotReady();
  return checks.length === 0 ? undefined : sources.whyNotReadable();
}
