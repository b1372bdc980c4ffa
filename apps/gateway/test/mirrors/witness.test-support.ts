/** A witness, and the failover of two regions. Their clock and their rounds move only when the test says so. */
import type { FeatureConfig } from '@kvstore/features/options';
import { type Failover, loadFailover, type MirrorLink } from '@kvstore/features/regions/worker';
import type { Timers } from '@kvstore/std';
import { realTimers, TcpProxy } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

interface Member {
  /** The proxy between this member and the witness. */
  readonly proxy: TcpProxy;
  /** Resolves at the end of a round, with the function that starts the next one. */
  idle: PromiseWithResolvers<() => void>;
}

const TIMES = { failoverPromise: 30_000, failoverWait: 40_000 };
const ROUND_MS = 1_000;
const LEAP_MS = 10_000;

export class Witness {
  readonly harness = new GatewayHarness();
  readonly #members = new Map<GatewayHarness, Member>();
  #nowMs = 0;

  async failoverOf(region: GatewayHarness, link: MirrorLink): Promise<Failover> {
    const { openFailover } = await loadFailover();
    const proxy = await TcpProxy.start(this.harness.gateway.httpPort);
    const member: Member = { proxy, idle: Promise.withResolvers() };
    this.#members.set(region, member);
    const timers: Timers = {
      ...realTimers,
      after(delayMs, callback) {
        if (delayMs !== ROUND_MS) return realTimers.after(delayMs, callback);
        member.idle.resolve(callback);
        return { cancel: () => undefined };
      },
    };
    const config: Partial<FeatureConfig> = {
      ...TIMES,
      failoverWitness: [`http://127.0.0.1:${proxy.port}`],
      failoverLock: 'failover',
    };
    const clock = { monotonicMs: () => this.#nowMs, wallMs: () => this.#nowMs };
    const { client, metrics, log } = region;
    return openFailover(config as FeatureConfig, {
      client,
      link,
      metrics,
      log,
      clock,
      timers,
      hasActiveNamespaces: () => false,
    });
  }

  /** Lets `ms` pass, and then runs one round in each region. */
  async round(ms = 0): Promise<void> {
    this.#nowMs += ms;
    for (const member of this.#members.values()) {
      const start = await member.idle.promise;
      member.idle = Promise.withResolvers();
      start();
      await member.idle.promise;
    }
  }

  /** Runs a round after a third of the failover lease has passed. */
  leap(): Promise<void> {
    return this.round(LEAP_MS);
  }

  cutOff(region: GatewayHarness): void {
    this.#members.get(region)?.proxy.refuse();
    this.#members.get(region)?.proxy.cut();
  }

  heal(): void {
    for (const { proxy } of this.#members.values()) proxy.heal();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#members.values()].map(({ proxy }) => proxy.close()));
    await this.harness.close();
  }
}
