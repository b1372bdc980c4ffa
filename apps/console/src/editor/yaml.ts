/** Checks and formats YAML. */
import { parseAllDocuments } from 'yaml';

/** The failsafe schema keeps scalars as text, so formatting never rounds a number. */
const documentsOf = (text: string) => parseAllDocuments(text, { schema: 'failsafe' });

/** The first error with its line. Undefined if the text is valid. */
export function yamlError(text: string): string | undefined {
  const [error] = documentsOf(text).flatMap(({ errors }) => errors);
  return error?.message.replace(/:?\n.*/s, '');
}

/** The text must be valid YAML. Comments are kept. */
export function formatYaml(text: string): string {
  const formatted = documentsOf(text).map((document) => document.toString({ lineWidth: 0 }));
  return formatted.join('') || text;
}
