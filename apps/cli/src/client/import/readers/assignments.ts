/** In `.env` and `.properties` files, a name may be assigned again, and its last value wins. */
import { plural } from '@kvstore/std';
import { quoted } from '../../quoted.ts';
import { type Imported, Unreadable } from '../imported.ts';

const NAMES_MAX = 100_000;
const WARNINGS_MAX = 10;

/** Returns the last record of each key, and warns of the values that are replaced. */
export function lastAssignments(
  records: Iterable<Imported>,
  warn: (message: string) => void,
): Iterable<Imported, void> {
  const lastByKey = new Map<string, Imported>();
  let replacedCount = 0;
  for (const record of records) {
    const { place, key, value } = record;
    const earlier = lastByKey.get(key);
    const isReplaced = earlier !== undefined && Buffer.compare(earlier.value, value) !== 0;
    if (isReplaced && ++replacedCount <= WARNINGS_MAX)
      warn(`${place} replaces the value that ${quoted(key)} has in ${earlier.place}`);
    lastByKey.delete(key);
    lastByKey.set(key, record);
    if (lastByKey.size > NAMES_MAX)
      throw new Unreadable(place, `the file may have at most ${NAMES_MAX} names: split it`);
  }
  if (replacedCount > WARNINGS_MAX)
    warn(
      `${plural(replacedCount - WARNINGS_MAX, 'more value is', 'more values are')} replaced by later lines`,
    );
  return lastByKey.values();
}
