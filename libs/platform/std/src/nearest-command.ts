/**
 * Suggests a command for an unknown one. Meaning takes precedence over spelling: `set` is one
 * letter from `get`, but means `put`.
 */
import { nearestName } from './edit-distance.ts';

/**
 * Words that other tools use for the same action. The first word in a row that is a known command
 * is suggested.
 */
const SYNONYMS: readonly (readonly string[])[] = [
  ['put', 'add', 'set', 'write', 'create', 'insert', 'update', 'store', 'setex', 'setnx', 'mset'],
  ['get', 'status', 'read', 'cat', 'show', 'fetch', 'exists', 'mget'],
  ['del', 'remove', 'delete', 'rm', 'unset', 'unlink', 'drop'],
  ['ls', 'members', 'list', 'keys', 'scan', 'range'],
  ['watch', 'subscribe', 'tail'],
  ['start', 'serve', 'server', 'up'],
  ['stop', 'down', 'kill', 'shutdown'],
  ['status', 'info', 'health', 'ping', 'ps'],
  ['export', 'dump'],
  ['import', 'load'],
  ['backup', 'snapshot', 'save'],
];

/**
 * Returns the known command to suggest for `word`. A word listed in `SYNONYMS` gets a synonym or
 * undefined, never a similar spelling: `stop` must not suggest `start`.
 */
export function nearestCommand(word: string, known: readonly string[]): string | undefined {
  const lowered = word.toLowerCase();
  if (known.includes(lowered)) return lowered;
  const synonyms = SYNONYMS.find((row) => row.includes(lowered));
  return synonyms ? synonyms.find((each) => known.includes(each)) : nearestName(word, known);
}
