/** The etcd metrics that common alerts read, limited to the values that a gateway knows. */
import { isFailure } from '@kvstore/contract';
import type { GatewayThread, ThreadChannel } from '@kvstore/lifecycle';
import { type MetricFamily, MetricRegistry, type MetricSource } from '@kvstore/metrics';
import type { Leadership } from './keyspace.ts';
import type { SpaceAlarm } from './space-alarm.ts';
import { ETCD_VERSION } from './version.ts';

export class EtcdMetrics implements MetricSource {
  readonly #leadership: Leadership;
  readonly #alarm: SpaceAlarm;
  readonly #threads: ThreadChannel<undefined, readonly MetricFamily[]> | undefined;
  #leaderTerm: number | undefined;
  #leaderChanges = 0;

  constructor(leadership: Leadership, alarm: SpaceAlarm, thread?: GatewayThread) {
    this.#leadership = leadership;
    this.#alarm = alarm;
    this.#threads = thread?.channel('etcd metrics', () => this.#measure());
  }

  /**
   * The main thread (number 0) answers every scrape. Leader changes are counted only during
   * scrapes, so each thread would have a different count, and the counter could decrease when the
   * next scrape reached another thread.
   */
  families(): Promise<readonly MetricFamily[]> {
    return this.#threads?.ask(0, undefined) ?? this.#measure();
  }

  async #measure(): Promise<readonly MetricFamily[]> {
    const { leader, term } = this.#leadership;
    if (leader !== undefined && term !== this.#leaderTerm) {
      this.#leaderTerm = term;
      this.#leaderChanges += 1;
    }
    const metrics = new MetricRegistry();
    metrics.gauge('etcd_server_has_leader', '1 while this gateway knows a leader.', () =>
      Number(leader !== undefined),
    );
    metrics.observedCounter(
      'etcd_server_leader_changes_seen_total',
      'Scrapes that have found a newly elected leader.',
      () => this.#leaderChanges,
    );
    metrics.gauge('etcd_server_version', 'The version of etcd whose API is served.', () => 1, {
      server_version: ETCD_VERSION,
    });
    const quota = await this.#alarm.readQuota();
    if (quota !== undefined && !isFailure(quota) && quota.limits.bytes !== undefined) {
      metrics.gauge(
        'etcd_server_quota_backend_bytes',
        'The quota of the namespace.',
        () => quota.limits.bytes,
      );
      metrics.gauge(
        'etcd_mvcc_db_total_size_in_bytes',
        'The bytes that count towards the quota of the namespace.',
        () => quota.bytes + quota.uploadBytes,
      );
    }
    return metrics.families();
  }
}
