/**
 * Lets gateways exchange their feature levels. Each gateway registers a claim (its session and
 * feature level) here when it requests the status of a consensus process, and reads the others'
 * from the reply. An entry never becomes stale, because a session belongs to one process.
 */
import {
  type ConsensusStatus,
  FEATURE_LEVEL,
  type GatewayClaim,
  type StatusRequest,
} from '@kvstore/contract';

/** Above this limit, the oldest entries are dropped. */
const CLAIMS_MAX = 1_024;

export class GatewayBoard {
  readonly #bySession = new Map<number, GatewayClaim>();

  /**
   * Records the claim of the asking gateway. Returns the status with all claims, and with the
   * feature level that this build supports (`knows`).
   */
  answer({ gateway }: StatusRequest, status: ConsensusStatus): ConsensusStatus {
    if (gateway !== undefined) this.#recordClaim(gateway);
    return { ...status, knows: FEATURE_LEVEL, gateways: [...this.#bySession.values()] };
  }

  #recordClaim(gateway: GatewayClaim): void {
    this.#bySession.delete(gateway.session);
    this.#bySession.set(gateway.session, gateway);
    if (this.#bySession.size <= CLAIMS_MAX) return;
    for (const oldest of this.#bySession.keys()) {
      this.#bySession.delete(oldest);
      return;
    }
  }
}
