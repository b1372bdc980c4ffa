/**
 * The value of an input, which is given as text, as JSON or as bytes. A null field counts as
 * absent, except that `json: null` without another value is refused.
 */
import { JSON_CONTENT_TYPE } from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import { isJsonNumber, refuseOrderByDigits } from '../../compared-operand.ts';
import type { CompareInput, PutInput } from '../gen/arguments.ts';
import { checkedText } from '../messages.ts';

type ValueInput = Pick<PutInput, 'text' | 'json' | 'value' | 'contentType' | 'contentEncoding'>;

/** Returns undefined if no value was given. `path` precedes the field that a refusal names. */
export function valueOf({ text, json, value }: ValueInput, path = ''): Uint8Array | undefined {
  const hasText = typeof text === 'string';
  if (json && (hasText || value)) {
    refuse(
      `Give the value either as json or as ${hasText ? 'text' : 'value'}, not both.`,
      `${path}json`,
    );
  }
  if (json) return Buffer.from(json.jsonText);
  // Reject a lone `json: null`. The client may mean the JSON value null, and treating the field as
  // absent would silently drop a condition on that value.
  if (json === null && !hasText && !value) refuse(NULL_VALUE);
  if (!hasText) return value ?? undefined;
  if (value) refuse('Give the value either as text or as value, not both.', `${path}text`);
  return Buffer.from(checkedText(text));
}

/** Returns the request fields for an input that must have a value. */
export function withValue<Input extends ValueInput>(input: Input): Input {
  const value = valueOf(input) ?? refuse(NO_VALUE);
  if (!input.json) return { ...input, value };
  if (input.contentEncoding) refuse('A json value cannot be compressed: omit contentEncoding.');
  return { ...input, value, contentType: input.contentType || JSON_CONTENT_TYPE };
}

/** Returns the request fields for a comparison. */
export function withOperand(input: CompareInput, index: number): CompareInput {
  const { json, text, op, decimal } = input;
  const value = valueOf(input);
  if (json && isJsonNumber(json.jsonText) && !decimal) return { ...input, decimal: json.jsonText };
  const givenText = json?.jsonText ?? text;
  if ((op === 'LESS' || op === 'GREATER') && typeof givenText === 'string')
    refuseOrderByDigits(givenText, index, 'value, in base64');
  return { ...input, value: value ?? null };
}

const NO_VALUE =
  'The value is missing. Give text, json or value; for an empty value, use text: "".';
const NULL_VALUE = `json: null gives no value. To store the JSON value null, use text: "null", with the content type ${JSON_CONTENT_TYPE}.`;
