/** `--literal`, which settles a prefix that could also be the name of a folder. */
import { type Arguments, type Options, UsageError } from '@kvstore/config';

export const LITERAL_OPTION: Options = {
  literal: { text: 'the prefix app also covers app2/ and apple, and not only the folder app/' },
};

/** `needs` names the options without which `--literal` has no effect. */
export function isLiteral(given: Arguments, ...needs: readonly string[]): boolean {
  if (!given.has('literal')) return false;
  const missing = needs.find((option) => !given.has(option));
  if (missing !== undefined) throw new UsageError(`--literal needs --${missing}`);
  return true;
}
