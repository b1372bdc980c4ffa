/**
 * `<data>/prometheus.json`: the metrics ports of the processes, for `file_sd_configs` of
 * Prometheus, which reads it again when it changes. Series are labelled with the names of processes
 * and nodes, because ports may change when the cluster restarts.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFileSync } from '@kvstore/files';
import type { ClusterPlan, ProcessPlan } from '../cluster/topology.ts';

const ADDRESS = /^http:\/\/(.+)\/metrics$/;

/** Replaces the file atomically, and only if it has changed. Throws system errors. */
export function writeScrapeTargets(plan: ClusterPlan): void {
  const path = join(plan.dataDir, 'prometheus.json');
  const groups = plan.processes.flatMap((each) => group(each, plan.cluster));
  const text = `${JSON.stringify(groups, undefined, 2)}\n`;
  if (contentOf(path) === text) return;
  replaceFileSync(path, text, { flush: false });
}

function group({ name, app, node, metrics }: ProcessPlan, cluster: string): readonly object[] {
  const address = ADDRESS.exec(metrics ?? '')?.[1];
  if (address === undefined) return [];
  const labels = { instance: name, cluster, app, ...(node !== null && { node }) };
  return [{ targets: [address], labels }];
}

function contentOf(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
