/**
 * The state that the threads of a gateway have in common (`DESIGN.md`). A single-threaded gateway
 * does not load this module.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import type { GatewayThread } from '@kvstore/lifecycle';
import type { MetricRegistry, MetricSource } from '@kvstore/metrics';
import { SharedCount } from '@kvstore/std';
import type { OpenMeter } from '../access/rate-limits/meter.ts';
import type { ValueBounds } from '../values/values.ts';
import { shareMeters } from './shared-meters.ts';
import { SharedMetrics } from './shared-metrics.ts';
import { shareSlots } from './shared-slots.ts';

export class SharedState {
  readonly openMeter: OpenMeter;
  readonly watcherCount: SharedCount;
  readonly #thread: GatewayThread;

  constructor(thread: GatewayThread) {
    this.#thread = thread;
    this.openMeter = shareMeters(thread);
    this.watcherCount = this.#count('watchers');
  }

  shareValueBounds(client: KvCluster): ValueBounds {
    return {
      slots: shareSlots(this.#thread, client),
      uploads: this.#count('uploads'),
      reads: this.#count('reads of large values'),
    };
  }

  shareMetrics(own: MetricRegistry): MetricSource {
    return new SharedMetrics(this.#thread, own);
  }

  #count(name: string): SharedCount {
    return new SharedCount(this.#thread.sharedMemory(name, SharedCount.BYTES));
  }
}
