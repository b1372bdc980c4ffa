/**
 * Keys and values are written by others. A terminal would obey their control characters, so it gets them as escapes. The escapes
 * are those of JSON: JSON that passes through here keeps its meaning.
 */

/** C0, DEL and C1, and the overrides of the writing direction. */
const CONTROLS = /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

/** As one line. */
export function escapeControls(text: string): string {
  return text.replaceAll(CONTROLS, escapeOf);
}

/** Line breaks and tabs stay. */
export function escapeControlsInLines(text: string): string {
  return text.replaceAll(CONTROLS, (char, at: number) => {
    const isLayout = char === '\n' || char === '\t' || text.startsWith('\r\n', at);
    return isLayout ? char : escapeOf(char);
  });
}

/** A warning or an error: one line on standard error. */
export function notice(message: string): void {
  process.stderr.write(`kvstore: ${escapeControls(message)}\n`);
}

function escapeOf(char: string): string {
  if (char < ' ') return JSON.stringify(char).slice(1, -1);
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
