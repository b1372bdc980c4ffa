/** A mirror begins at the next multiple above its source, which the source never reaches. */
export const REVISIONS_APART = 2 ** 44;
