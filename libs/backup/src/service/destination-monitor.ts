/**
 * The regular background work for one backup destination: reports when it hangs, records its newest
 * backup in the cluster (`guard`), and scans it for restorable time ranges (`survey`). Health
 * checks are done elsewhere.
 */
import type { RestoreRange } from '@kvstore/contract';
import { crash } from '@kvstore/std';
import { DestinationGuard, type GuardOptions } from '../identity/destination-guard.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import { RangeSurvey, type SurveyOptions } from '../ranges/range-survey.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { Repository } from '../repository/repository.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import type { BackupNotice } from './backup-notice.ts';

export interface MonitorOptions extends Omit<GuardOptions, 'registry'> {
  /**
   * The cluster's record of the newest backup in each destination. The guard uses it to detect a
   * different destination under the same name, such as the same path on another disk. If absent,
   * there is no such check.
   */
  readonly registry?: GuardOptions['registry'];
  readonly keys: readonly BackupKey[];
  /**
   * Returns the id of the history (a series of backups with their archived log) that the service
   * writes to. Throws `BackupError`.
   */
  readonly historyId: () => Promise<string>;
  readonly onNotice: (notice: BackupNotice) => void;
}

export class DestinationMonitor {
  readonly target: BackupTarget;
  readonly guard: DestinationGuard | undefined;
  readonly survey: RangeSurvey;
  /** The number of gaps that have appeared in the archived log since the service started. */
  newGapCount = 0;
  readonly #onNotice: MonitorOptions['onNotice'];
  #wasStalled = false;

  constructor(target: BackupTarget, options: MonitorOptions, damage: SurveyOptions['damage']) {
    const { registry, keys, historyId, clock } = options;
    this.target = target;
    this.guard = registry && new DestinationGuard(target, { ...options, registry });
    this.#onNotice = options.onNotice;
    this.survey = new RangeSurvey({
      clock,
      damage,
      repository: async () => new Repository(target, await historyId(), keys),
      onGap: (fromMs, toMs, isNew) => {
        if (isNew) this.newGapCount += 1;
        this.#onNotice({ kind: 'gap', target: target.name, fromMs, toMs });
      },
    });
  }

  /** The restorable ranges, or undefined while they are unknown. */
  get ranges(): readonly RestoreRange[] | undefined {
    return this.target.stall === undefined ? this.survey.ranges : undefined;
  }

  /** `newest`: the newest backup that the destination is known to have. */
  tick(newest: BackupRecord | undefined): void {
    const { stall } = this.target;
    if (stall && !this.#wasStalled) this.#onNotice({ kind: 'stalled', error: stall });
    this.#wasStalled = stall !== undefined;
    this.guard?.recordNewestBackup(newest?.id).catch(crash);
    if (newest !== undefined) this.survey.refresh('background').catch(crash);
  }
}
