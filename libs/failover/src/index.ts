/** failover: a standby takes over by itself, and never while the primary still serves. See DESIGN.md. */
export type { Failover } from '../../features/src/regions/worker/failover/failover.ts';
export { openFailover } from '../../features/src/regions/worker/failover/open-failover.ts';
