/**
 * Decides how often a leader announces its commit index (ADR 10). While the index advances, and for
 * three heartbeats after that, an announcement accompanies every heartbeat. Then only every third
 * heartbeat has one. Policy only: the caller reports what it has published.
 */
import { type LogIndex, logIndex } from '@kvstore/std';

/** How many announcements repeat an unchanged commit index before the rate drops. */
const REPEATED_ANNOUNCEMENTS = 3;
/** The number of heartbeats between announcements once the rate has dropped, which makes 300 ms. */
const IDLE_HEARTBEATS = 3;

export class AnnouncementPace {
  #publishedIndex: LogIndex = logIndex(0);
  /** Heartbeats since `#publishedIndex` was first published. */
  #heartbeats = 0;

  /** Whether to send an announcement with this heartbeat. Call it once per heartbeat. */
  isDue(commitIndex: LogIndex): boolean {
    if (commitIndex !== this.#publishedIndex) return true;
    this.#heartbeats += 1;
    return this.#heartbeats <= REPEATED_ANNOUNCEMENTS || this.#heartbeats % IDLE_HEARTBEATS === 0;
  }

  recordPublished(commitIndex: LogIndex): void {
    if (commitIndex !== this.#publishedIndex) this.#heartbeats = 0;
    this.#publishedIndex = commitIndex;
  }

  /** Called when this node becomes leader. Announcements of an earlier leadership do not count. */
  reset(): void {
    this.#publishedIndex = logIndex(0);
  }
}
