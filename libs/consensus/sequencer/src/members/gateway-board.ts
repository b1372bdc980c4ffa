/**
 * Lets gateways exchange their feature levels through a consensus process. When a gateway requests
 * that process's status, it includes a claim: its session, and the feature level that it supports.
 * The reply has the claims of all gateways.
 *
 * A claim never becomes wrong. A gateway's level changes only when it restarts with another build or
 * limit, and the new process has a new session.
 */
import {
  type ConsensusStatus,
  FEATURE_LEVEL,
  type GatewayClaim,
  type StatusRequest,
} from '@kvstore/contract';
import { LRUCache } from 'lru-cache';

/** Above this limit, the claims that were sent least recently are dropped. */
const CLAIMS_MAX = 1_024;

export class GatewayBoard {
  readonly #bySession = new LRUCache<number, GatewayClaim>({ max: CLAIMS_MAX });

  /**
   * Records the claim of the asking gateway. Returns the status with all claims, and with the
   * feature level that this build supports (`knows`).
   */
  answer({ gateway }: StatusRequest, status: ConsensusStatus): ConsensusStatus {
    if (gateway !== undefined) this.#bySession.set(gateway.session, gateway);
    return {
      ...status,
      knows: FEATURE_LEVEL,
      gateways: [...this.#bySession.values()].toReversed(),
    };
  }
}
