/** The names of the sinks that hold history for standbys. */
const HOLD_NAME = /^mirror-[\da-f]{13}$/;

/**
 * Returns the name of the sink that retains history until a standby has copied it. `standby` is
 * that standby's cluster id.
 */
export function holdName(standby: string): string {
  return `mirror-${standby}`;
}

export function isHoldName(name: string): boolean {
  return HOLD_NAME.test(name);
}
