/**
 * The retry policy for backups, the archive and the copy. A destination that recovers is used again
 * within a minute.
 */
export const JOB_RETRY = { pauseMsMin: 1_000, pauseMsMax: 60_000 };
