/** Flattens `kvstore.yaml` into paths and values: `badger_config.num_memtables` → 5. */
import { StartError } from '@kvstore/lifecycle';

/** Characters that are invisible or look like a space, but that YAML treats as letters. */
const INVISIBLE = /[\u00a0\u2007\u202f\u200b\ufeff]/;

type Leaf = readonly [string, unknown];
type Mapping = Readonly<Record<string, unknown>>;

/**
 * Descends into known sections, and treats anything else as a value. Throws `StartError`, which
 * names the line.
 */
export async function yamlLeaves(
  text: string,
  path: string,
  sections: ReadonlySet<string | undefined>,
): Promise<readonly (readonly [string, unknown])[]> {
  // Imported lazily, because most nodes have no file, and the parser costs start time.
  const { LineCounter, parseDocument, visit } = await import('yaml');
  const lineCounter = new LineCounter();
  // Normalize line endings, because the parser does not recognize a lone carriage return as one.
  const document = parseDocument(text.replaceAll(/\r\n?/g, '\n'), { lineCounter });
  const fault = document.errors[0];
  if (fault?.code === 'MULTIPLE_DOCS') {
    const line = fault.linePos?.[0].line;
    throw configurationError(
      `${path}: line ${line} begins a second YAML document: put all options into one`,
    );
  }
  if (fault !== undefined) {
    // Keep only the first line of the parser's message.
    const message = fault.message.replace(/:?\n.*$/s, '');
    // YAML reads an unquoted `*` as the start of an alias.
    const hint = fault.code === 'BAD_ALIAS' ? ' (write "*" in quotes)' : invisibleHint(text);
    throw configurationError(`${path}: ${message}${hint}`);
  }
  visit(document, {
    Alias(_key, { range }) {
      // The alias is not shown, because it may be an unquoted password that begins with `*`.
      const { line } = lineCounter.linePos(range?.[0] ?? 0);
      throw configurationError(
        `${path}: line ${line} has a YAML alias (an unquoted *), which is not supported: write the value out, or put the text in quotes`,
      );
    },
  });
  const root: unknown = document.toJS({ maxAliasCount: 0 });
  if (root === null || root === undefined) return [];
  if (!isMapping(root)) throw configurationError(`${path} must be a mapping of options`);
  const leavesOf = (mapping: Mapping, prefix: string): readonly Leaf[] =>
    Object.entries(mapping).flatMap(([name, value]): readonly Leaf[] => {
      const key = `${prefix}${name}`;
      if (!sections.has(key)) return [[key, value]];
      if (value === null) return [];
      if (!isMapping(value)) throw configurationError(`${key} in ${path} must be a mapping`);
      return leavesOf(value, `${key}.`);
    });
  const leaves = leavesOf(root, '');
  if (!leaves.some(([key]) => INVISIBLE.test(key))) return leaves;
  throw configurationError(`${path}: a key cannot be read${invisibleHint(text)}`);
}

function invisibleHint(text: string): string {
  const line = text.split(/\r\n?|\n/).findIndex((each) => INVISIBLE.test(each));
  return line === -1 ? '' : ` (line ${line + 1} has a no-break or invisible space)`;
}

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function configurationError(message: string): StartError {
  return new StartError('CONFIGURATION', message, 'See --help for the options.');
}
