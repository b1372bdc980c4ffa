/** The names of the sinks that hold history for standbys. */
const HOLD_NAME = /^mirror-[\da-f]{13}$/;

/** The sink by which a source holds history for the standby with this cluster id. */
export function holdName(standby: string): string {
  return `mirror-${standby}`;
}

export function isHoldName(name: string): boolean {
  return HOLD_NAME.test(name);
}
