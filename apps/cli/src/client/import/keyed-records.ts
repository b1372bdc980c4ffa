/**
 * Records with a key column: the rows of CSV, or the objects of a JSON array or of JSON lines. Each
 * record becomes a JSON value. A first pass detects the column types, and hashes the keys, so that
 * later passes can reject duplicates.
 */
import { UsageError } from '@kvstore/config';
import { JSON_TYPE } from '@kvstore/std';
import { formatOption } from '../csv/options.ts';
import { minifyJson } from '../json-text.ts';
import { quoted } from '../quoted.ts';
import { type RecordOptions, scanCsv } from './csv-records.ts';
import { type Records, Unreadable } from './imported.ts';
import {
  isJson,
  type JsonRecord,
  jsonRecords,
  leavesOf,
  memberAt,
  pointerTo,
  unwrappingAdvice,
} from './json-records.ts';
import { DuplicateFinder } from './repeats.ts';
import type { Source } from './source.ts';

/** Recognizes the JSON text of a string or a number by its first character. */
const STRING_OR_NUMBER = /^["\d-]/;

/**
 * Makes the first pass. Returns a function that reads the file again on each call, and yields the
 * records. Every pass can throw `Unreadable`, and that function also for an empty or duplicate key.
 */
export async function keyedRecords(source: Source, options: RecordOptions): Promise<Records> {
  const repeats = new DuplicateFinder<string>();
  const scan = (await isJson(source)) ? scanJson : scanCsv;
  const readRecords = await scan(source, options, repeats);
  // A suspect is a key hash that the first pass saw more than once. If there are too many suspects
  // to hold in memory, this step rereads the keys to narrow them down.
  await repeats.narrowSuspects(async function* () {
    for await (const { key } of readRecords()) yield key;
  });
  return async function* () {
    for await (const record of readRecords()) {
      const { key, place } = record;
      if (key === '')
        throw new Unreadable(
          place,
          `the key ${quoted(options.keyColumn)} is empty: complete or remove the record; in CSV, --skip-footer 1 leaves out totals, and --skip-lines with --header skips a row of units`,
        );
      // `place` is the record's position in the file. `repeats` remembers places from one iteration
      // to the next, so on a second iteration it may return the record's own place.
      const firstPlace = repeats.findEarlier(key, place);
      const isDuplicate = firstPlace !== undefined && firstPlace !== place;
      if (isDuplicate) {
        throw new Unreadable(
          place,
          `the key ${quoted(key)} is also used in ${firstPlace}: remove one, or choose another --key-column`,
        );
      }
      yield record;
    }
  };
}

async function scanJson(
  source: Source,
  { keyColumn, csvOption }: RecordOptions,
  repeats: DuplicateFinder<string>,
): Promise<Records> {
  if (csvOption !== undefined) throw new UsageError(`--${csvOption} is for CSV, and this is JSON`);
  for await (const record of jsonRecords(source)) repeats.record(keyOf(record, keyColumn));
  return async function* () {
    for await (const record of jsonRecords(source)) {
      const { place, text } = record;
      yield {
        place,
        key: keyOf(record, keyColumn),
        value: minifyJson(text),
        contentType: JSON_TYPE,
      };
    }
  };
}

function keyOf({ place, text }: JsonRecord, keyColumn: string): string {
  const json = memberAt(text, keyColumn) ?? '';
  if (STRING_OR_NUMBER.test(json))
    return json.startsWith('"') ? (JSON.parse(json) as string) : json;
  const cause = `a record needs one member ${quoted(keyColumn)}, with a string or a number`;
  const advice = pointerAdvice(text, keyColumn) ?? unwrappingAdvice(text);
  throw new Unreadable(place, advice === undefined ? cause : `${cause}: ${advice}`);
}

/** Suggests a JSON pointer for a nested key, such as `/_id/$oid` when the user wrote `_id` or `_id.$oid`. */
function pointerAdvice(record: string, keyColumn: string): string | undefined {
  for (const [path, json] of leavesOf(record)) {
    if (path.length === 1 || !STRING_OR_NUMBER.test(json)) continue;
    if (path.includes(keyColumn) || path.join('.') === keyColumn) {
      return `name a nested member by its JSON pointer, as in ${formatOption('key-column', pointerTo(path))}`;
    }
  }
  return undefined;
}
