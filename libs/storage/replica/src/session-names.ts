/**
 * Remembers which gateway owns each session. The replicated state does not record that, so it is
 * learned from the batches that this storage applies.
 *
 * The names show operators which gateways still need an upgrade.
 *
 * This class has a second job. A gateway opens a session with a registration batch, whose outcome
 * has the session's id. If that outcome is lost, the gateway finds its session by the number of the
 * batch. So that number is remembered until the gateway's name is known.
 */
import type { LiveSession, OutcomeRoute } from '@kvstore/contract';
import { decodeOutcomes } from '@kvstore/state-machine';
import { LRUCache } from 'lru-cache';
import type { Applied } from './applier.ts';

const SESSIONS_MAX = 1_024;

export class SessionNames {
  /** Ended sessions stay until they are evicted. */
  readonly #known = new LRUCache<number, LiveSession>({ max: SESSIONS_MAX });

  /**
   * Records the sessions of one entry's batches. `routes[i]` names the gateway of batch i. A route
   * may be missing: only the leader's storage and the gateway's home storage are sure to get it.
   */
  recordEntry(routes: readonly OutcomeRoute[], { batches, result }: Applied): void {
    for (const [batchIndex, { session, batchNo }] of batches.entries()) {
      const gateway = routes[batchIndex]?.gateway;
      // A batch with session 0 registers a new session. Its batch number identifies the
      // registration.
      if (session === 0) this.#recordRegistration(result.encoded[batchIndex], batchNo);
      else if (gateway !== undefined) this.#add({ id: session, gateway });
    }
  }

  of(sessions: readonly number[]): readonly LiveSession[] {
    return sessions.map((id) => this.#known.get(id) ?? { id });
  }

  #recordRegistration(outcomes: Uint8Array | undefined, registration: number): void {
    const decided = outcomes && decodeOutcomes(outcomes);
    const outcome = decided?.kind === 'applied' ? decided.outcomes[0] : undefined;
    if (outcome?.kind === 'session-registered') this.#add({ id: outcome.session, registration });
  }

  #add(session: LiveSession): void {
    if (this.#known.get(session.id)?.gateway !== undefined) return;
    this.#known.set(session.id, session);
  }
}
