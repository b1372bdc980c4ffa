/**
 * Converts YAML to JSON text, which the readers of JSON then check. Numbers keep their digits, and
 * values keep their lines, so a later error names the line in the YAML. Aliases and merges (`<<`)
 * are written out. An empty member, such as `password:`, sets nothing, and is left out.
 */
import {
  type Alias,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type Document,
  type ParsedNode,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { toJsonNumber } from '../json-number.ts';
import { quoted } from '../quoted.ts';
import { type Refusal, YamlText } from './yaml-text.ts';

/** A few lines of aliases that refer to each other can stand for gigabytes. */
export const ALIASED_CHARS_MAX = 16 * 1024 * 1024;
/** YAML 1.1 reads `010` as 8, and YAML 1.2 as 10. Its author may have meant text. */
const LEADING_ZERO = /^[+-]?0[\d_]/;
/** A phone number would lose its plus, and an address or a hash its letters. */
const TEXT_LIKE_INTEGER = /^\+|^-?0x[\da-f_]{17}/i;
const STANDARD_TAG = 'tag:yaml.org,2002:';
const JSON_TAGS = /^(!|tag:yaml\.org,2002:(str|int|float|bool|null|map|seq|merge|timestamp))$/;

export interface DocumentChoice {
  /** Counts from 1, without the empty documents. If undefined, the text must have only one. */
  readonly number: number | undefined;
  /** What to do about several documents. */
  readonly remedy: string;
}

interface Converted {
  readonly json: string;
  /** Of a mapping: the JSON of each member, with its name. */
  readonly members?: ReadonlyMap<string, string>;
  readonly items?: readonly Converted[];
  /** Whether nothing is written there, or a mapping has only such members. */
  readonly isEmpty?: boolean;
}

const ONLY_DOCUMENT: DocumentChoice = { number: undefined, remedy: 'join them' };

/** Returns '' for a text without content. */
export function yamlToJson(text: string, refusal: Refusal, choice = ONLY_DOCUMENT): string {
  const yaml = new YamlText(text, refusal);
  const document = choose(yaml, choice);
  if (document === undefined) return '';
  yaml.requireValid(document);
  const { contents } = document;
  const { json } = new Conversion(yaml).node(contents);
  // Lines such as `host=b` are valid YAML: together they are one text.
  if (isScalar(contents) && contents.type === 'PLAIN' && typeof contents.value === 'string') {
    const cause =
      'this YAML is one text: write each setting as name: value, or put the text in quotes';
    yaml.refuse(contents.range[0], cause);
  }
  return json;
}

function choose(yaml: YamlText, { number, remedy }: DocumentChoice): Document.Parsed | undefined {
  const documents = yaml.documents();
  const [first, second] = documents;
  if (number !== undefined) {
    const cause = `there is no document ${number}: this YAML has ${documents.length}`;
    return documents[number - 1] ?? yaml.refuse(0, cause);
  }
  if (first === undefined || second === undefined) return first;
  yaml.requireValid(first);
  const cause = `the second of ${documents.length} YAML documents begins here: ${remedy}`;
  return yaml.refuse(second.range[0], cause);
}

class Conversion {
  readonly #yaml: YamlText;
  /** An anchor has no value while its own node is being converted. */
  readonly #anchors = new Map<string, { value?: Converted }>();
  #line = 1;
  #aliasedChars = 0;

  constructor(yaml: YamlText) {
    this.#yaml = yaml;
  }

  /** `name` is given for the value of a mapping's member. */
  node(node: ParsedNode | null, name?: Scalar.Parsed): Converted {
    if (node === null) return { json: 'null', isEmpty: true };
    const breaks = this.#lineBreaksUpTo(node.range[0]);
    const value = isAlias(node) ? this.#resolve(node) : this.#content(node, name);
    // The lines of an alias's content were counted at its anchor.
    return { ...value, json: breaks + (isAlias(node) ? oneLine(value.json) : value.json) };
  }

  #content(node: Exclude<ParsedNode, Alias.Parsed>, name?: Scalar.Parsed): Converted {
    const anchor: { value?: Converted } = {};
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, anchor);
    if (node.tag !== undefined && !JSON_TAGS.test(node.tag)) this.#refuseTag(node, node.tag);
    if (isMap(node)) {
      const members = this.#members(node);
      const isEmpty = members.size === 0 && node.items.length > 0;
      anchor.value = { json: `{${[...members.values()].join()}}`, members, isEmpty };
    } else if (isSeq(node)) {
      const items = node.items.map((item) => this.node(item));
      anchor.value = { json: `[${items.map(({ json }) => json).join()}]`, items };
    } else {
      this.#yaml.requireSpaces(node, name);
      const isEmpty = node.value === null && node.source === '' && node.tag === undefined;
      anchor.value = { json: this.#scalar(node), isEmpty };
    }
    return anchor.value;
  }

  #resolve({ source: name, range: [offset] }: Alias.Parsed): Converted {
    const anchor = this.#anchors.get(name);
    const alias = quoted(`*${name}`);
    if (anchor === undefined)
      this.#yaml.refuse(
        offset,
        `the alias ${alias} has no anchor before it: add one, or put the text in quotes`,
      );
    if (anchor.value === undefined)
      this.#yaml.refuse(
        offset,
        `the alias ${alias} is inside its own anchor, which JSON cannot hold: remove it`,
      );
    this.#aliasedChars += anchor.value.json.length;
    if (this.#aliasedChars <= ALIASED_CHARS_MAX) return anchor.value;
    const cause = `the aliases stand for more than ${ALIASED_CHARS_MAX} characters: split the file, or convert it to JSON`;
    return this.#yaml.refuse(offset, cause);
  }

  /** A mapping's own members win over merged ones, and those of an earlier merge over later ones. */
  #members({ items }: YAMLMap.Parsed): ReadonlyMap<string, string> {
    const members = new Map<string, string>();
    const names = new Set<string>();
    const merged: ReadonlyMap<string, string>[] = [];
    for (const { key, value } of items) {
      const { source: name, type, range, anchor } = key as Scalar.Parsed;
      this.#yaml.requireSpaces(key as Scalar.Parsed);
      if (anchor !== undefined)
        this.#anchors.set(anchor, { value: { json: JSON.stringify(name) } });
      if (name === '<<' && type === 'PLAIN') {
        merged.push(...this.#mergedMappings(value, range[0]));
        continue;
      }
      if (names.has(name))
        this.#yaml.refuse(range[0], `${quoted(name)} is given twice: remove one of them`);
      names.add(name);
      const line = this.#line;
      const label = `${this.#lineBreaksUpTo(range[0])}${JSON.stringify(name)}:`;
      const { json, isEmpty } = this.node(value, key as Scalar.Parsed);
      if (!isEmpty) {
        members.set(name, label + json);
        continue;
      }
      if (!isMap(value)) this.#yaml.requireMeantAsEmpty(key as Scalar.Parsed, value);
      // The lines of a member that is left out go to whatever follows.
      this.#line = line;
    }
    for (const mapping of merged) {
      for (const [name, json] of mapping) if (!members.has(name)) members.set(name, oneLine(json));
    }
    return members;
  }

  #mergedMappings(value: ParsedNode | null, offset: number): ReadonlyMap<string, string>[] {
    // Merged members lose their lines, so those go to whatever follows.
    const line = this.#line;
    const converted = this.node(value);
    this.#line = line;
    const cause =
      'a merge (<<) takes a mapping, or a list of mappings: give it one, or put << in quotes';
    return (converted.items ?? [converted]).map(
      ({ members }) => members ?? this.#yaml.refuse(offset, cause),
    );
  }

  #scalar({ value, source, range, tag }: Scalar.Parsed): string {
    // YAML 1.1 reads some texts as dates, and `<<` as a symbol.
    if (value instanceof Date || typeof value === 'symbol') return JSON.stringify(source);
    // The parser takes only a number with a point or an exponent as a float, unlike the specification.
    const isFloat = tag === `${STANDARD_TAG}float` && toJsonNumber(source) !== undefined;
    const isMistagged = typeof value === 'string' && /:(int|float|bool|null)$/.test(tag ?? '');
    if (isMistagged && !isFloat)
      this.#yaml.refuse(range[0], `${quoted(source)} does not fit its tag: remove the tag`);
    const isInteger = typeof value === 'bigint';
    if (!isFloat && !isInteger && typeof value !== 'number') return JSON.stringify(value);
    if (!isInteger || !TEXT_LIKE_INTEGER.test(source)) {
      const json = toJsonNumber(source);
      if (json !== undefined) return json;
      if (isInteger && !LEADING_ZERO.test(source)) return String(value);
    }
    return this.#yaml.refuse(
      range[0],
      `JSON cannot hold ${quoted(source)} as it is written: put it in quotes, or write a decimal number`,
    );
  }

  #refuseTag({ range }: ParsedNode, tag: string): never {
    const written = tag.replace(STANDARD_TAG, '!!');
    const remedy =
      written === '!!binary'
        ? 'remove it to store the base64 text, or write the bytes with kvstore put'
        : 'remove it, or convert the file to JSON with the program that reads it';
    return this.#yaml.refuse(
      range[0],
      `the tag ${quoted(written)} has no meaning in JSON: ${remedy}`,
    );
  }

  #lineBreaksUpTo(offset: number): string {
    const count = Math.max(this.#yaml.lineAt(offset) - this.#line, 0);
    this.#line += count;
    return '\n'.repeat(count);
  }
}

/** JSON has raw line breaks only between its tokens. */
function oneLine(json: string): string {
  return json.replaceAll('\n', '');
}
