/**
 * The size of a generation: a block of revisions, so large that a store never uses it up. A
 * mirror's revisions must stay above those of its source, so they begin in a later generation. For
 * example, the standby of a primary at revision 5,000 begins at 2^44.
 */
export const REVISIONS_APART = 2 ** 44;

export function generationOf(revision: number): number {
  return Math.floor(revision / REVISIONS_APART);
}
