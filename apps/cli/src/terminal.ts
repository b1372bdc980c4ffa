/**
 * Escapes control characters for a terminal, which would otherwise interpret those in untrusted
 * keys and values. JSON escapes are used, so JSON output keeps its meaning.
 */

/** Matches C0, DEL, C1 and the bidirectional text controls. */
const CONTROLS = /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;

/** Also escapes line breaks, so the result is one line. */
export function escapeControls(text: string): string {
  return text.replaceAll(CONTROLS, escapeOf);
}

/** Keeps line breaks and tabs unescaped. */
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
