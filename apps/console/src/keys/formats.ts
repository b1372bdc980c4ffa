/** Detects JSON and YAML values, and formats JSON. */
import { kindOfType } from '@kvstore/client';

export type Language = 'JSON' | 'YAML';

/** A string, a bracket or separator, or a literal. */
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g;
/**
 * The maximum number of indentation levels. Without a limit, the size of indented JSON would grow
 * with the square of its nesting depth.
 */
const INDENT_MAX = 32;

/** Detects the language from the content type, or else from the key's extension. */
export function languageOf(contentType: string, key: string): Language | undefined {
  if (kindOfType(contentType) === 'json') return 'JSON';
  if (/^[^;]*[/+-]ya?ml\s*(;|$)/i.test(contentType) || /\.ya?ml$/i.test(key)) return 'YAML';
  return /\.json$/i.test(key) ? 'JSON' : undefined;
}

/** The content type that is proposed for a new key. */
export function proposedType(key: string, text: string): string {
  const language = languageOf('', key) ?? (/^\s*[{[]/.test(text) ? 'JSON' : undefined);
  return language ? `application/${language.toLowerCase()}` : 'text/plain';
}

/** Undefined if the text is valid. */
export function jsonError(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return (error as SyntaxError).message;
  }
}

/**
 * Indents valid JSON. Only white space changes, because parsing would round large numbers and
 * reorder members.
 */
export function indentJson(text: string): string {
  let depth = 0;
  const newLine = (): string => `\n${'  '.repeat(Math.min(depth, INDENT_MAX))}`;
  const pieces = tokensOf(text).map((token, at, tokens) => {
    if (opens(token)) {
      depth++;
      return closes(tokens[at + 1]) ? token : token + newLine();
    }
    if (closes(token)) {
      depth--;
      return opens(tokens[at - 1]) ? token : newLine() + token;
    }
    if (token === ',') return token + newLine();
    return token === ':' ? ': ' : token;
  });
  return pieces.join('');
}

/** Compacts valid JSON. Only white space changes. */
export function compactJson(text: string): string {
  return tokensOf(text).join('');
}

/**
 * Returns the members of a JSON object, each value as compact JSON, or undefined for any other
 * text. Numbers and the order of members stay as they are written.
 */
export function membersOf(text: string): ReadonlyMap<string, string> | undefined {
  // Trimming also removes a byte-order mark.
  const json = text.trimStart();
  if (!json.startsWith('{') || jsonError(json) !== undefined) return undefined;
  const members = new Map<string, string>();
  let member: string[] = [];
  let depth = 0;
  for (const token of tokensOf(json).slice(1)) {
    if (depth === 0 && (token === ',' || token === '}')) {
      const [name, _colon, ...value] = member;
      if (name !== undefined) members.set(JSON.parse(name) as string, value.join(''));
      member = [];
      continue;
    }
    if (opens(token)) depth++;
    if (closes(token)) depth--;
    member.push(token);
  }
  return members;
}

const tokensOf = (text: string): readonly string[] => text.match(JSON_TOKEN) ?? [];
const opens = (token: string | undefined): boolean => token === '{' || token === '[';
const closes = (token: string | undefined): boolean => token === '}' || token === ']';
