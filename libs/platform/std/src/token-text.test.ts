import { DecodeError } from './bytes.ts';
import { tokensIn } from './token-text.ts';

const ONE = 'first-token-0123456789';
const TWO = 'second+token/0123456789==';

test.each([
  ['alone', ONE, [ONE]],
  ['with a line end', `${ONE}\n`, [ONE]],
  ['with spaces around it', ` \t${ONE}  \r\n\r\n`, [ONE]],
  ['with the next one', `${ONE}\r\n${TWO}\r\n`, [ONE, TWO]],
  ['twice', `${ONE}\n${ONE}\n`, [ONE]],
  ['with a byte-order mark', `\uFEFF${ONE}\r`, [ONE]],
])('a token %s', (_, text, tokens) => {
  expect(tokensIn(Buffer.from(text))).toEqual(tokens);
});

test('a token as PowerShell saves it', () => {
  expect(tokensIn(Buffer.from(`\uFEFF${ONE}\r\n`, 'utf16le'))).toEqual([ONE]);
});

test.each([
  ['an empty file', '', 'there is no token'],
  ['only line ends', '\n\n', 'there is no token'],
  ['a short token', `${ONE}\nsecret\n`, 'line 2 has 6 characters, but a token needs at least 16'],
  ['a scheme before the token', `Bearer ${ONE}`, 'line 1 contains a space'],
  ['a letter that no header has', `${ONE}é`, 'not allowed in an HTTP header'],
  ['a long token', 'a'.repeat(1_025), 'more than 1024 characters'],
  ['three tokens', `${ONE}\n${TWO}\n${ONE}3`, 'there are 3 tokens, the limit is 2'],
])('%s is an error that shows no token', (_, text, part) => {
  const read = (): unknown => tokensIn(Buffer.from(text));
  expect(read).toThrow(DecodeError);
  expect(read).toThrow(part);
  expect(read).not.toThrow(/first-token|secret/);
});
