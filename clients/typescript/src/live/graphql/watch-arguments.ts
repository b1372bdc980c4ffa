/** Reads and changes the arguments of `watch` in the text of a subscription. */
import { type Payload, withoutStrings } from './resuming-subscription.ts';

const WATCH_CALL = /(?<!subscription\s+)\bwatch\s*\([^)]*\)/g;
/** A variable, a name, a number, or the beginning of a string. */
const VALUE = String.raw`(\$\w+|[\w-]+|")`;

interface Argument {
  readonly text: string;
  readonly end: number;
}

/** False if the document has several operations, so that its text does not show the arguments. */
export function hasOneWatch({ query }: Payload): boolean {
  return withoutStrings(query).match(WATCH_CALL)?.length === 1;
}

/** Returns the value of an argument, or only `true` for a string that is written in the document. */
export function argumentOf({ query, variables }: Payload, name: string): unknown {
  const text = findArgument(query, name)?.text;
  if (text?.startsWith('$') !== true) return literalOf(text);
  const value = variables?.[text.slice(1)];
  if (value !== undefined) return value ?? undefined;
  const declaration = new RegExp(String.raw`\$${text.slice(1)}\s*:[^=$)]*=\s*${VALUE}`);
  return literalOf(declaration.exec(withoutStrings(query))?.[1]);
}

/** The subscription must have the argument `limit`. */
export function withLimit(payload: Payload, limit: number): Payload {
  const { query, variables } = payload;
  const { text, end } = findArgument(query, 'limit') as Argument;
  if (text.startsWith('$'))
    return { ...payload, variables: { ...variables, [text.slice(1)]: limit } };
  return { ...payload, query: query.slice(0, end - text.length) + limit + query.slice(end) };
}

function findArgument(query: string, name: string): Argument | undefined {
  const [call, other] = withoutStrings(query).matchAll(WATCH_CALL);
  if (call === undefined || other !== undefined) return undefined;
  const found = new RegExp(String.raw`(?<![$\w])${name}\s*:\s*${VALUE}`).exec(call[0]);
  if (found === null) return undefined;
  return { text: found[1] as string, end: call.index + found.index + found[0].length };
}

function literalOf(text: string | undefined): number | boolean | undefined {
  if (text === undefined || text === 'null') return undefined;
  return /^-?\d+$/.test(text) ? Number(text) : text !== 'false';
}
