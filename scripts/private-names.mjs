/** A rewrite of the sources for the bundle (ADR 19). */

/** Libraries that run for every request. They log none of their objects. */
export const HOT_LIBRARIES =
  /^libs\/(std|raft|lsm|state-machine|contract|api|sequencer|replica|cluster-client|disk|bus|grpc|http1|metrics)\//;
export const PRIVATE_NAME = /(?<=\.|^ +(?:(?:static|readonly|async|get|set) )*\*?)#(?=[a-z])/gm;

/**
 * Turns `#name` into the property `$name`. Why: Maglev, which compiles most of a request's code, writes private fields through
 * a generic inline cache and calls private getters through the runtime. A subclass keeps its private names, so that they
 * cannot collide with those of its base.
 * @param {string} source
 */
export function withoutPrivateNames(source) {
  if (/\bclass \w+(<[^{]*>)?\s+extends\b/.test(source)) return source;
  return source.replace(PRIVATE_NAME, '$$');
}
