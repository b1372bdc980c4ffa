/**
 * Damage in a destination of backups. After a new backup or a verification, the destination has to
 * become restorable again, and what it then reports as restorable has to restore.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import type { Life } from './life.ts';
import { backUp, restart } from './operations.ts';
import { restoreFromFiles } from './restore-steps.ts';
import type { Destination } from './site.ts';

const SHARED_BYTES = 2 << 20;
const REPAIR_MS = 120_000;

const HARMS: readonly ((path: string) => void)[] = [
  function flipABit(path) {
    const bytes = readFileSync(path);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(path, bytes);
  },
  (path) => truncateSync(path, statSync(path).size >> 1),
  (path) => rmSync(path),
];

export async function damage(life: Life, place: Destination, part: 'file' | 'log'): Promise<void> {
  const restarts = !life.hasGrown && life.pick([true, false]);
  // Small files are compacted away, and with them their damage. Later backups share the file of this value.
  const value = randomBytes(SHARED_BYTES).toString('base64');
  await life.api.json('PUT', 'keys/shared?namespace=unread', value);
  await backUp(life);
  // Each `settle` leaves a piece of the log, so that the damaged one is not the last.
  if (part === 'log') for (let piece = 0; piece < 2; piece++) await life.settle();
  await verifyAll(life);
  const folder = join(life.site.placeOf(place), life.source);
  life.pick(HARMS)(
    part === 'file' ? largestFile(folder, await newestOf(life)) : lastButOnePiece(folder),
  );
  // Older points may need what is lost for good.
  if (place === 'first') life.points = [];
  // A new backup does not read the log before it.
  if (part === 'file' && life.pick([true, false])) {
    await life.write();
    await backUp(life);
    if (restarts) await restart(life);
  } else {
    if (restarts) await restart(life);
    await verifyAll(life);
  }
  await untilRestorable(life);
  await restoreFromFiles(life, place);
}

async function verifyAll(life: Life): Promise<void> {
  await untilRestorable(life);
  await life.api.json('POST', 'admin/backups/verify', {});
  const hasEnded = async () => !(await life.api.backups()).verifying_all;
  await eventually('the verification ends', hasEnded, REPAIR_MS);
}

/** Waits until both destinations are restorable from the newest backup. */
async function untilRestorable({ api }: Life): Promise<void> {
  let seen: unknown;
  await eventually(
    () => `both destinations are restorable: ${JSON.stringify(seen)}`,
    async () => {
      const listed = await api.backups().catch(() => undefined);
      seen = listed;
      const newest = listed?.backups?.[0]?.id;
      return (
        !listed?.running &&
        [listed?.health, listed?.copy?.health].every(
          (health) => health?.state === 'restorable' && health.backup === newest,
        )
      );
    },
    REPAIR_MS,
  );
}

async function newestOf({ api }: Life): Promise<string> {
  return (await api.backups()).backups?.[0]?.id as string;
}

function largestFile(folder: string, backup: string): string {
  const record = readFileSync(join(folder, 'backups', `${backup}.json`), 'utf8');
  const paths = readdirSync(join(folder, 'files'))
    .filter((sha256) => record.includes(sha256))
    .map((sha256) => join(folder, 'files', sha256));
  return paths.toSorted((a, b) => statSync(b).size - statSync(a).size)[0] as string;
}

function lastButOnePiece(folder: string): string {
  return join(folder, 'log', readdirSync(join(folder, 'log')).toSorted().at(-2) as string);
}
