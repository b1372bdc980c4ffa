/** failover: a standby takes over by itself, and never while the primary still serves. See DESIGN.md. */
export type { Failover } from './failover.ts';
export { openFailover } from './open-failover.ts';
