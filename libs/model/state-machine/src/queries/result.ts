/** Shared by the results of several queries. */

/** Size limit, so that a result fits a frame. Any single entry fits. */
export const RESULT_BYTES_MAX = 384 * 1024;
