/**
 * The port through which a caller's write reaches the cluster after its access check. `allowedBy`
 * is the revision of the rules that allowed the write. A plain `KvCluster` implements this port and
 * lets every write through.
 */
import type { WriteResult } from '@kvstore/cluster-client';
import type { WriteRequest } from '@kvstore/state-machine';

export interface WriteGate {
  write(request: WriteRequest, timeoutMs: number, allowedBy: number): Promise<WriteResult>;
  /**
   * Lets the gate resend a write, for example after validating it against newer schemas. Called
   * with each result of `write`. Returns undefined if that result is final, so that most writes
   * allocate no extra promise. `endMs` is the deadline on the `performance.now()` clock.
   */
  retry?(
    request: WriteRequest,
    result: WriteResult,
    endMs: number,
    allowedBy: number,
  ): Promise<WriteResult> | undefined;
}
