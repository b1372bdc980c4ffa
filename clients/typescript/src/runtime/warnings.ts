/** Warnings about problems that no call can report as its error. */

/** Caps the number of distinct warnings, which could otherwise fill the memory and the log. */
const WARNINGS_MAX = 100;
const warned = new Set<string>();

export function warnOnce(message: string): void {
  if (warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  // oxlint-disable-next-line no-console -- the call goes on, and the client has no logger
  console.warn(`kvstore: ${message}`);
}
