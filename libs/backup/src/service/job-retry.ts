/** For a backup, the archive and the copy: a destination that is back is used within a minute. */
export const JOB_RETRY = { pauseMsMin: 1_000, pauseMsMax: 60_000 };
