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
