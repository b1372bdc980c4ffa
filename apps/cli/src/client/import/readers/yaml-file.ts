/** A YAML file for `import`, which reads it as the same data in JSON. */
import { Unreadable } from '../imported.ts';
import { readText } from '../input.ts';
import { isJson } from '../json-records.ts';
import { bytesOf, isRegularFile, type Source } from '../source.ts';

interface ConvertedYaml {
  readonly source: Source;
  readonly isMapping: boolean;
}

/** JSON is read as JSON, whatever the name of its file. */
export async function isYamlFile(path: string): Promise<boolean> {
  return (
    /\.ya?ml$/i.test(path) && (await isRegularFile(path)) && !(await isJson(() => bytesOf(path)))
  );
}

/** `document` is the value of `--document`. */
export async function readYamlFile(path: string, document?: number): Promise<ConvertedYaml> {
  // Imported lazily, because the parser costs start time.
  const { YAML_CHARS_MAX } = await import('../../yaml/yaml-text.ts');
  const { yamlToJson } = await import('../../yaml/yaml-to-json.ts');
  const text = await readText(bytesOf(path), YAML_CHARS_MAX);
  const choice = { number: document, remedy: 'choose one with --document N, counting from 1' };
  const json = yamlToJson(text, (place, cause) => new Unreadable(place, cause), choice);
  if (!/^\s*([[{]|$)/.test(json))
    throw new Unreadable(
      'line 1',
      'this YAML is neither a mapping of keys nor a list of records: store it whole with kvstore put',
    );
  return {
    isMapping: json.endsWith('}'),
    async *source() {
      yield Buffer.from(json);
    },
  };
}
