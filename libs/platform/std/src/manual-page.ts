/**
 * Formats a reference to a manual page for messages: its path (for a source checkout) and the
 * command that prints it (for the installed package). `name` is the path below `docs` without
 * `.md`. Pass a literal, so that a test can check that the page is shipped.
 */
export function manualPage(name: string): string {
  return `docs/${name}.md (kvstore docs ${name.slice(name.lastIndexOf('/') + 1)})`;
}
