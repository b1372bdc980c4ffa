/**
 * The gap that keeps a mirror's revisions above those of its source. A mirror's revisions begin at
 * the next multiple of this value, which is so large that the source never gets there.
 */
export const REVISIONS_APART = 2 ** 44;
