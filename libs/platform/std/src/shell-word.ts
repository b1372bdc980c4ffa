/**
 * Quotes one word of a command that users will copy, if a POSIX shell needs that. Double quotes are
 * preferred, because Windows also accepts them.
 */
export function shellWord(text: string): string {
  if (/^[\w@%+=:,./-]+$/.test(text)) return text;
  return /["$`\\!]/.test(text) ? `'${text.replaceAll("'", `'\\''`)}'` : `"${text}"`;
}

/** The curl option that sends the token in `file`, with a trailing space. */
export function tokenOption(file: string | undefined): string {
  return file === undefined ? '' : `-H "authorization: Bearer $(head -n 1 ${shellWord(file)})" `;
}

/** The curl option that trusts the certificate in `file`, with a trailing space. */
export function certificateOption(file: string | undefined): string {
  return file === undefined ? '' : `--cacert ${shellWord(file)} `;
}
