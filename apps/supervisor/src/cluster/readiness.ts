/**
 * Tracks whether the cluster is ready: every gateway answers 200 to `/readyz`. Until then, reports
 * what is missing.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { GatewayEntry } from '../files/cluster-file.ts';
import {
  askGateway,
  type GatewayTarget,
  takenGatewayPortReason,
} from '../commands/gateway-request.ts';

const POLL_MS = 100;
const REQUEST_TIMEOUT_MS = 2_000;

export class Readiness {
  /** The reason for each gateway that is not ready. Empty when all are ready. */
  readonly #notReadyReasons = new Map<string, string>();

  /** The last reasons of the gateways that are not ready, each with the gateways that gave it. */
  get notReadyReasons(): readonly string[] {
    const namesByReason = new Map<string, string[]>();
    for (const [name, why] of this.#notReadyReasons)
      namesByReason.set(why, [...(namesByReason.get(why) ?? []), name]);
    return [...namesByReason].map(([why, names]) => `${names.join(', ')}: ${why}`);
  }

  /**
   * Resolves when all gateways have been ready, or no longer exist; rejects when aborted. `current`
   * returns a gateway with the present holder of its port, or undefined if it was removed.
   */
  async untilReady(
    gateways: readonly GatewayEntry[],
    current: (name: string) => GatewayEntry | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    for (const { name } of gateways) this.#notReadyReasons.set(name, 'does not answer');
    await Promise.all(gateways.map(({ name }) => this.#poll(name, current, signal)));
  }

  async #poll(
    name: string,
    current: (name: string) => GatewayEntry | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    for (let gateway = current(name); gateway !== undefined; gateway = current(name)) {
      const why = await fetchNotReadyReason(gateway);
      signal.throwIfAborted();
      if (why === undefined) break;
      this.#notReadyReasons.set(name, why);
      await pause(POLL_MS, undefined, { signal });
    }
    this.#notReadyReasons.delete(name);
  }
}

/** Returns why the gateway is not ready, or undefined if it answers 200. */
export async function fetchNotReadyReason(gateway: GatewayTarget): Promise<string | undefined> {
  const answer = await askGateway(gateway, {
    method: 'GET',
    path: '/readyz',
    timeoutMs: REQUEST_TIMEOUT_MS,
  });
  if (answer === undefined) return takenGatewayPortReason([gateway]) ?? 'does not answer';
  const { status, text } = answer;
  return status === 200 ? undefined : (problemDetail(text) ?? `/readyz answers ${status}`);
}

/** The `detail` of a problem document. */
function problemDetail(body: string): string | undefined {
  try {
    const { detail } = JSON.parse(body) as { readonly detail?: unknown };
    return typeof detail === 'string' ? detail : undefined;
  } catch {
    return undefined;
  }
}
