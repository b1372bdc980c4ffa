/**
 * Requirements that tests have of the machine. A fixture checks its requirement where it uses it,
 * and the runner (`scripts/jest/skips.mjs`) skips the test with the name of what is missing. In a
 * `beforeAll` hook, it skips the whole block.
 */

class UnmetRequirement extends Error {
  readonly code = 'UNMET_REQUIREMENT';
}

/** `what` completes the sentence "This test needs …". */
export function needs(isMet: boolean, what: string): asserts isMet {
  if (!isMet) throw new UnmetRequirement(`needs ${what}`);
}

export function needsLinux(): void {
  needs(process.platform === 'linux', 'Linux');
}

export function needsRootOnLinux(): void {
  needs(process.platform === 'linux' && process.getuid?.() === 0, 'root on Linux');
}

/**
 * Returns the path of nats-server. The global setup of a test run sets the variable, to an empty
 * string if the machine has no server.
 */
export function needsNatsServer(): string {
  const path = process.env['KVSTORE_NATS_BIN'] ?? 'nats-server';
  needs(path !== '', 'nats-server');
  return path;
}
