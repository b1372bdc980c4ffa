/**
 * Reports the nats-servers that fail, and the expiry of their certificates. Both would otherwise go
 * unnoticed: processes fail over to another server, and a connection outlives the certificate that
 * it was made with.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { NatsProbe } from '@kvstore/bus';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { CertificatesInUse } from '@kvstore/outbound';
import { crash } from '@kvstore/std';

type Probe = Pick<NatsProbe, 'address' | 'certificate' | 'findFault'>;

const PROBE_MS = 10_000;
/**
 * A fault is reported only if it persists this long, which is longer than the server takes to
 * reload its users.
 */
const CONFIRM_MS = 1_000;

export class NatsMonitor {
  /** Lets other code find the monitor of its process, given only that process's log. */
  static readonly #byLog = new WeakMap<EventLog, NatsMonitor>();
  readonly #log: EventLog;
  readonly #problems = new Map<Probe, string>();
  #isStopped = false;

  constructor(probes: readonly Probe[], metrics: MetricRegistry, log: EventLog) {
    this.#log = log;
    NatsMonitor.#byLog.set(log, this);
    metrics.observe(
      'gauge',
      'kvstore_nats_server_failing',
      '1 while a server of `nats_url` fails its probe. Only with several servers, or with TLS.',
      () =>
        probes.map((probe) => ({
          value: Number(this.#problems.has(probe)),
          labels: { server: probe.address },
        })),
    );
    for (const probe of probes) this.#run(probe).catch(crash);
  }

  /** Returns the monitor that writes to `log`. Only a consensus process has a monitor. */
  static forLog(log: EventLog): NatsMonitor | undefined {
    return this.#byLog.get(log);
  }

  get problems(): readonly string[] {
    return [...this.#problems.values()];
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(probe: Probe): Promise<void> {
    const name = `the nats-server at ${probe.address}`;
    while (!this.#isStopped) {
      const previousCertificate = probe.certificate;
      // A failed probe is repeated, and counts only if it fails again.
      let fault = await this.#probeAfter(PROBE_MS, probe);
      if (fault) fault = await this.#probeAfter(CONFIRM_MS, probe);
      if (this.#isStopped) return;
      this.#record(probe, name, fault);
      // Probing updates `probe.certificate`. Register a changed certificate, so that its expiry is
      // monitored.
      if (probe.certificate === previousCertificate) continue;
      const presented = { cert: probe.certificate };
      CertificatesInUse.forLogger(this.#log).add(name, { current: () => presented });
    }
  }

  /**
   * Waits for `ms`, and probes the server. Returns a description of the fault, or undefined if
   * there is none.
   */
  async #probeAfter(ms: number, probe: Probe): Promise<string | undefined> {
    await pause(ms, undefined, { ref: false });
    return this.#isStopped ? undefined : probe.findFault();
  }

  #record(probe: Probe, name: string, fault: string | undefined): void {
    if (fault === undefined) {
      if (this.#problems.delete(probe)) this.#log.event('info', `${name} works again`);
      return;
    }
    if (!this.#problems.has(probe)) {
      const remedy =
        'start it, or look at its log and its routes; do not stop another nats-server meanwhile';
      this.#log.event('warn', `${name} ${fault}`, { remedy });
    }
    this.#problems.set(probe, `${name} ${fault}`);
  }
}
