/** The disk space that a job may take now, in bytes. A job compares it by `shortageOf` (ADR 53). */
export interface WorkRoom {
  /** For writes to the cluster, as `roomForWrites` counts them. */
  inStore(): Promise<number>;
  /** For a scratch store in the service's data directory. */
  forScratch(): Promise<number>;
}
