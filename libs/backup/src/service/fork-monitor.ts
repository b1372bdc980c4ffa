/**
 * Reports forks, each once. A fork is a separate line of backups (a history) that a clone of this
 * cluster has started in the same backup target.
 */
import { ignoreBackupError } from '../backup-error.ts';
import type { BackupNotice } from './backup-notice.ts';
import type { Histories } from './histories.ts';

interface ForkMonitorOptions {
  readonly histories: Histories;
  /** The id of the history in use, once one is chosen. */
  readonly ownId: () => string | undefined;
  readonly onNotice: (notice: BackupNotice) => void;
}

export class ForkMonitor {
  readonly #options: ForkMonitorOptions;
  readonly #reported = new Set<string>();
  #isScanning = false;

  constructor(options: ForkMonitorOptions) {
    this.#options = options;
  }

  get newestAtMs(): number | undefined {
    const times = this.#options.histories.forks.map(({ sinceMs }) => sinceMs);
    return times.length === 0 ? undefined : Math.max(...times);
  }

  async scan(): Promise<void> {
    const { histories, ownId, onNotice } = this.#options;
    if (ownId() === undefined || this.#isScanning) return;
    this.#isScanning = true;
    // Errors are ignored, because the archive already reports a failing target.
    const forks = await histories.readForks().catch(ignoreBackupError);
    this.#isScanning = false;
    for (const { id, parent } of forks ?? []) {
      if (this.#reported.has(id) || parent !== ownId()) continue;
      this.#reported.add(id);
      onNotice({ kind: 'copy-found', history: id });
    }
  }
}
