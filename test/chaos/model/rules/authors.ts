/** The rule `author`: a revision has the author and the message of the call that made it. */
import type { Call } from '../history.ts';
import type { Change } from './change.ts';

type Attributed = Pick<Change, 'author' | 'message'>;

export function isAttributedTo(change: Change, call: Call): boolean {
  return attributionOf(change) === attributionOf(call);
}

/** As one text, because `difference` does not compare a member that an answer lacks. */
export function attributionOf({ author, message }: Attributed): string {
  return JSON.stringify([author ?? null, message ?? null]);
}
