/**
 * Maps sessions to their gateways, based on the batches that this storage has seen, because a
 * session does not name its gateway. Operators use the names to see which gateways still need an
 * upgrade, and a gateway uses them to find a session whose outcome it missed.
 */
import type { LiveSession, OutcomeRoute } from '@kvstore/contract';
import { decodeOutcomes } from '@kvstore/state-machine';
import type { Applied } from './applier.ts';

const SESSIONS_MAX = 1_024;

export class SessionNames {
  readonly #known = new Map<number, LiveSession>();

  /**
   * Remembers the sessions of one entry's batches. Only the leader's storage and the storages that
   * send a batch's outcomes are guaranteed to receive its route, which names the gateway.
   */
  note(routes: readonly OutcomeRoute[], { batches, result }: Applied): void {
    for (const [batchIndex, { session, batchNo }] of batches.entries()) {
      const gateway = routes[batchIndex]?.gateway;
      if (session === 0) this.#registered(result.encoded[batchIndex], batchNo);
      else if (gateway !== undefined) this.#add({ id: session, gateway });
    }
  }

  of(sessions: readonly number[]): readonly LiveSession[] {
    return sessions.map((id) => this.#known.get(id) ?? { id });
  }

  #registered(outcomes: Uint8Array | undefined, registration: number): void {
    const decided = outcomes && decodeOutcomes(outcomes);
    const outcome = decided?.kind === 'applied' ? decided.outcomes[0] : undefined;
    if (outcome?.kind === 'session-registered') this.#add({ id: outcome.session, registration });
  }

  #add(session: LiveSession): void {
    if (this.#known.get(session.id)?.gateway !== undefined) return;
    if (this.#known.size >= SESSIONS_MAX) this.#known.clear();
    this.#known.set(session.id, session);
  }
}
