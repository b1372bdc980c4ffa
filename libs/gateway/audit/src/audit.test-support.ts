/** An audit log over real destinations, with its anchors in memory. */
import { existsSync, readFileSync } from 'node:fs';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import type { Anchor, AnchorStore, StoredAnchors } from './anchors.ts';
import { AuditLog, type AuditLogOptions } from './audit-log.ts';
import { configuredDestinations } from './destinations/configured.ts';
import { AuditKey } from './record.ts';
import { type Verdict, verifyFiles } from './verify.ts';

export const KEY = new AuditKey('the key of these tests');

export class MemoryAnchors implements AnchorStore {
  documents = new Map<string, StoredAnchors>();
  writes = 0;

  get all(): readonly Anchor[] {
    return [...this.documents.values()].flatMap(({ anchors }) => anchors);
  }

  async list(): Promise<readonly StoredAnchors[]> {
    return [...this.documents.values()];
  }

  async set(gateway: string, version: number, anchors?: readonly Anchor[]): Promise<void> {
    if (version !== (this.documents.get(gateway)?.version ?? 0)) throw new Error('another version');
    if (anchors === undefined) this.documents.delete(gateway);
    else
      this.documents.set(gateway, {
        gateway,
        version: ++this.writes,
        changedAt: this.writes,
        anchors,
      });
  }
}

export function startAuditLog(
  list: readonly Readonly<Record<string, unknown>>[],
  more: Partial<AuditLogOptions> = {},
) {
  const [gateway, metrics] = ['gateway-1', new MetricRegistry()];
  const surroundings = {
    gateway,
    isAlone: true,
    env: { TOKEN: 't0ken' },
    exists: existsSync,
    log: new KvLogger('fatal'),
  };
  const audit = new AuditLog({
    gateway,
    metrics,
    key: KEY,
    events: ['data_access'],
    store: new MemoryAnchors(),
    anchorEveryMs: 60_000,
    waitMs: 60_000,
    log: new KvLogger('fatal'),
    destinations: configuredDestinations(list, surroundings),
    ...more,
  });
  audit.start();
  const metric = (name: string, destination: string): number => {
    const family = metrics.families().find((each) => each.name === `kvstore_audit_${name}`);
    const series = family?.series.find(({ labels }) => labels['destination'] === destination);
    return series && 'value' in series ? Number(series.value) : NaN;
  };
  return { audit, metric };
}

export function put(key: string) {
  return { event: 'data_access', operation: 'Put', keys: [key] } as const;
}

export function linesIn(path: string): string[] {
  return existsSync(path) ? readFileSync(path, 'latin1').split('\n').slice(0, -1) : [];
}

export function verify(
  files: readonly (readonly string[])[],
  anchors: readonly Anchor[] = [],
): Promise<Verdict> {
  const named = files.map((lines, i) => ({ name: `file-${i}`, lines }));
  return verifyFiles(named, [KEY], anchors);
}
