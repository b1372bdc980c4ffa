/** The formats that are enforced: those of `ajv-formats`, and pydantic's `uuid1` to `uuid8`. */
import type { Format } from 'ajv';
import { fullFormats } from 'ajv-formats/dist/formats.js';

const UUIDS = [1, 2, 3, 4, 5, 6, 7, 8].map((version) => {
  const groups = `[0-9a-f]{8}-[0-9a-f]{4}-${version}[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}`;
  return [`uuid${version}`, new RegExp(`^(?:urn:uuid:)?${groups}$`, 'i')] as const;
});

export const FORMATS: Readonly<Record<string, Format>> = {
  ...fullFormats,
  ...Object.fromEntries(UUIDS),
};

const PERCENT_ENCODE = 'percent-encode spaces, brackets, | and characters outside ASCII';

/** Advice for the formats that are stricter than zod and pydantic. */
export const FORMAT_HINTS: ReadonlyMap<unknown, string> = new Map([
  ['date-time', 'it needs seconds and an offset; the format iso-date-time needs no offset'],
  ['time', 'it needs seconds and an offset; the format iso-time needs no offset'],
  ['email', 'it allows only ASCII; for other addresses, use a pattern'],
  ['hostname', 'it allows only ASCII; write other names in Punycode'],
  ['duration', 'such as PT90S, without a sign or a fraction'],
  ['uri', `it needs a scheme; ${PERCENT_ENCODE}`],
  ['uri-reference', PERCENT_ENCODE],
]);
