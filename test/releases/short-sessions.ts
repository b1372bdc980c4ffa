/**
 * The session of a stopped gateway holds the feature level back until it expires, which takes a minute. So that an upgrade
 * test need not wait that long, the unpacked copy of a release asks for shorter sessions. The time to live is a field of the
 * registration: no format and no other code changes.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Long enough for the session of a running gateway to survive a stall of a busy machine. */
const SESSION_TTL_MS = 15_000;
const CONSTANT = /\b(SESSION_TTL_MS)=6e4\b/g;

export function shortenSessions(unpackedPackage: string): void {
  let isShortened = false;
  for (const name of globSync('{dist/*,modules/kvstore}/*.js', { cwd: unpackedPackage })) {
    const file = join(unpackedPackage, name);
    const released = readFileSync(file, 'utf8');
    const shortened = released.replace(CONSTANT, `$1=${SESSION_TTL_MS}`);
    if (shortened === released) continue;
    writeFileSync(file, shortened);
    isShortened = true;
  }
  if (!isShortened) throw new Error(`${unpackedPackage} has no ${CONSTANT.source}`);
}
