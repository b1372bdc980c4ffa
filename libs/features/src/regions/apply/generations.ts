/**
 * A mirror's revisions begin at the next multiple of `REVISIONS_APART` above its source's revision.
 * The source never reaches that multiple.
 */
export const REVISIONS_APART = 2 ** 44;
