/**
 * Parses the token file of a store. It has one token, or two during a rotation, each on its own
 * line. Surrounding spaces, empty lines and the style of line endings are ignored.
 */
import { plural } from './plural.ts';
import { DecodeError } from './bytes.ts';
import { decodeText } from './text.ts';

const TOKENS_MAX = 2;
const LENGTH_MIN = 16;
const LENGTH_MAX = 1_024;
/** The characters that every protocol can carry in a header field. */
const VISIBLE = /^[\x21-\x7e]+$/;

type Tokens = readonly [string, ...string[]];

/** The store's own tokens. Throws `DecodeError`, which never reveals the file's content. */
export function tokensIn(bytes: Uint8Array): Tokens {
  return parse(bytes, LENGTH_MAX);
}

/**
 * Returns the token that a client sends: the first one in the file. During a rotation the new token
 * is listed second, and some gateways may not accept it yet. The token may be a JWT, so its length
 * is not limited here. Throws like `tokensIn`.
 */
export function clientTokenIn(bytes: Uint8Array): string {
  return parse(bytes, Infinity)[0];
}

function parse(bytes: Uint8Array, lengthMax: number): Tokens {
  const lines = decodeText(bytes).split(/\r\n|\r|\n/);
  const tokens = new Set<string>();
  for (const [i, line] of lines.entries()) {
    const token = line.trim();
    if (token === '') continue;
    const fault = faultOf(token, lengthMax);
    if (fault !== undefined) throw new DecodeError(`line ${i + 1} ${fault}`);
    tokens.add(token);
  }
  const [first, ...others] = tokens;
  if (first === undefined) throw new DecodeError('there is no token');
  if (tokens.size > TOKENS_MAX) {
    throw new DecodeError(`there are ${tokens.size} tokens, the limit is ${TOKENS_MAX}`);
  }
  return [first, ...others];
}

function faultOf(token: string, lengthMax: number): string | undefined {
  if (/\s/.test(token)) return 'contains a space: write only the token, without "Bearer"';
  if (!VISIBLE.test(token)) return 'has a character that is not allowed in an HTTP header';
  if (token.length < LENGTH_MIN) {
    return `has ${plural(token.length, 'character')}, but a token needs at least ${LENGTH_MIN}`;
  }
  return token.length > lengthMax ? `has more than ${lengthMax} characters` : undefined;
}
