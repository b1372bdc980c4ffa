/** The definitions in which a region stores its local state. A standby neither copies nor refuses them. */

/** What the store last learned of the other region. */
export const REGION_PEER = 'region-peer';
/** The state of the failover protocol. */
export const FAILOVER_KIND = 'region-failover';
