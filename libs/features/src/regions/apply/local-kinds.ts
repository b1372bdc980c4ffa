/**
 * The definitions in which a region stores its local state. A standby does not copy them from its
 * source, and may write its own.
 */

/** The last known state of the other region. */
export const REGION_PEER = 'region-peer';
/** The state of the failover protocol. */
export const FAILOVER_KIND = 'region-failover';
