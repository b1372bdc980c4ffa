/** The log lines and the note in `/readyz?verbose` for the findings of a `DiskProbe`. */
import { type DiskFault, isDirectoryFault } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { manualPage } from '@kvstore/std';
import { type DiskProbe, STALL_TICKS } from './disk-probe.ts';

/** The notes are public, so paths appear only in the log. */
export const PROBE_NOTES: Readonly<Record<DiskFault, string>> = {
  'disk-stalled': 'is stalled',
  'disk-failing': 'fails',
  'directory-missing': 'the data directory is missing',
  'directory-replaced': 'the data directory was replaced',
};

/** Logs each change once. */
export class ProbeReport {
  readonly #log: EventLog;
  readonly #path: string;
  #reported: DiskFault | undefined;

  constructor(log: EventLog, path: string) {
    this.#log = log;
    this.#path = path;
  }

  logIfChanged({ fault, error }: Pick<DiskProbe, 'fault' | 'error'>): void {
    const before = this.#reported;
    if (fault === before) return;
    this.#reported = fault;
    const directory = `the data directory ${this.#path}`;
    const disk = `the disk of ${this.#path}`;
    if (fault === undefined) {
      const line = isDirectoryFault(before) ? `${directory} is back` : `${disk} works again`;
      this.#log.event('info', line, {});
    } else if (isDirectoryFault(fault)) {
      const what = fault === 'directory-missing' ? 'is missing or incomplete' : 'was replaced';
      this.#log.event('error', `${directory} ${what}`, {
        consequence:
          'the data of this node will be lost when it stops; writes are refused unless a majority of the members still has its data',
        remedy: `if the directory was moved, move it back; if no other member has the data, keep this process running and run kvstore export now: ${manualPage('reference/runbook')}`,
      });
    } else {
      // The probe ticks once a second, so `STALL_TICKS` is also a number of seconds.
      this.#log.event('error', `${disk} ${PROBE_NOTES[fault]}`, {
        cause:
          fault === 'disk-stalled'
            ? `a test write has not finished within ${STALL_TICKS} s`
            : `a test write failed with ${error}`,
        consequence: 'this node cannot store data, so writes need a majority without it',
        remedy: 'do not stop any other member; check the volume and the kernel log of this machine',
      });
    }
  }
}
