/**
 * Finds "open" gateways, which are configured without credentials while other gateways in the cluster
 * require them, for example after a restart without `auth_token_file`. Each gateway
 * periodically reports to the consensus nodes whether it requires credentials, and gets all reports
 * in return.
 *
 * Open gateways are shown in the log, the status, `/readyz?verbose` and a metric. Such a gateway
 * is closed by the store's mark, unless it has `open_access`.
 *
 * Users are kept in the store and apply at every gateway, so a store with users has no open
 * gateway.
 */
import type { Protection, ReportedProtection } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import type { HealthRegistry } from '@kvstore/process';
import { Backoff, crash } from '@kvstore/std';
import type { Access } from '../access/access.ts';

/**
 * Reports whether this gateway requires credentials, and returns the reports of all gateways
 * (`ClusterAdmin.exchangeProtection`). Never rejects.
 */
export type ExchangeProtection = (
  own: Protection,
  timeoutMs: number,
) => Promise<readonly ReportedProtection[]>;

interface Parts {
  readonly own: Protection;
  readonly exchange: ExchangeProtection;
  readonly access: Pick<Access, 'refreshFromReplica' | 'rules'>;
  readonly log: EventLog;
  readonly health: HealthRegistry;
  readonly metrics: MetricRegistry;
}

const EXCHANGE_TIMEOUT_MS = 1_000;
/** The pause between reports starts short, because no consensus node may be reachable at first. */
const REPORT_BACKOFF = { pauseMsMin: 250, pauseMsMax: 10_000 };
const REMEDY =
  'give every gateway the same auth_token_file, tls.client_auth and group_roles, and restart those that lack them';

export class OpenGateways {
  readonly #parts: Parts;
  #openNames: readonly string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    const { gateway } = parts.own;
    parts.health.addAsyncNote('gateways', async () => {
      const names = await this.exchangeAndFindOpen();
      return names.length === 0 ? undefined : `${warningText(names)}: ${REMEDY}`;
    });
    parts.metrics.gauge(
      'kvstore_gateway_left_open',
      '1 while this gateway is configured without credentials and other gateways in its cluster require them.',
      () => Number(this.#openNames.includes(gateway)),
      { gateway },
    );
  }

  start(): void {
    this.#reportPeriodically(new Backoff(REPORT_BACKOFF)).catch(crash);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /**
   * Sends this gateway's report, and gets those of all gateways in return. Returns the sorted names
   * of the open gateways, or the last result if no node answers.
   */
  async exchangeAndFindOpen(timeoutMs = EXCHANGE_TIMEOUT_MS): Promise<readonly string[]> {
    const { own, exchange, access } = this.#parts;
    const reports = await exchange(own, Math.min(timeoutMs, EXCHANGE_TIMEOUT_MS));
    if (reports.length === 0) return this.#openNames;
    const open = openAmong(reports);
    // Refresh the access rules, because an idle gateway may not know yet that the first user was
    // created, or that the mark has changed.
    if (open.length > 0 && !access.rules.hasUsers) await access.refreshFromReplica();
    this.#record(access.rules.hasUsers ? [] : open);
    return this.#openNames;
  }

  async #reportPeriodically(backoff: Backoff): Promise<void> {
    await this.exchangeAndFindOpen();
    if (this.#isStopped) return;
    this.#timer = setTimeout(
      () => void this.#reportPeriodically(backoff).catch(crash),
      backoff.nextMs(),
    ).unref();
  }

  #record(names: readonly string[]): void {
    if (names.join() === this.#openNames.join()) return;
    this.#openNames = names;
    const { log } = this.#parts;
    if (names.length > 0) log.event('warn', warningText(names), { remedy: REMEDY });
    else log.event('info', 'the gateways agree again on whether credentials are required', {});
  }
}

/**
 * Returns the open gateways. The list is empty if all are open, because such a store is not meant
 * to be protected.
 */
function openAmong(reports: readonly ReportedProtection[]): readonly string[] {
  // Several nodes may hold a report of the same gateway. In this order, its newest report
  // overwrites the others in the map.
  const oldestFirst = reports.toSorted((a, b) => b.ageMs - a.ageMs);
  const latest = new Map(oldestFirst.map(({ gateway, isProtected }) => [gateway, isProtected]));
  const open = [...latest].flatMap(([gateway, isProtected]) => (isProtected ? [] : [gateway]));
  return open.length === latest.size ? [] : open.toSorted();
}

function warningText(names: readonly string[]): string {
  return `no credentials are configured at ${names.join(', ')}, while other gateways ask for them`;
}
