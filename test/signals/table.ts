/** The table of signals. Each subject has its lines in a file of its own. */
import type { Subject } from './line.ts';
import { backups } from './lines/backups.ts';
import { certificates } from './lines/certificates.ts';
import { clocks } from './lines/clocks.ts';
import { disks } from './lines/disks.ts';
import { keys } from './lines/keys.ts';
import { members } from './lines/members.ts';
import { names } from './lines/names.ts';
import { regions } from './lines/regions.ts';
import { sinks } from './lines/sinks.ts';

/** In the order of docs/reference/signals.md. */
export const subjects: readonly Subject[] = [
  members,
  disks,
  backups,
  clocks,
  names,
  keys,
  certificates,
  sinks,
  regions,
];
