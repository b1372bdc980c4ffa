/**
 * The formats that `kvstore import` reads, and how it detects them. `export` is KVStore's own
 * format, with one JSON record per line, or those records in an array. `consul` and `etcd` are the
 * JSON dumps of those stores, and `env` is a `.env` file. `object` is one JSON object, of which
 * each member becomes a key, or a ConfigMap or Secret of Kubernetes. Every key of the file is
 * yielded, in file order. A file that is incomplete, or matches two formats, is rejected with the
 * line number and the cause.
 */
import { checkJsonSyntax, JsonSyntaxError } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { type JsonMember, membersOf } from '../json-text.ts';
import { quoted } from '../quoted.ts';
import { Fields, similarName } from './fields.ts';
import { type Imported, Unreadable } from './imported.ts';
import { JsonInput, RECORD_CHARS_MAX, recordTooLargeError } from './input.ts';
import {
  flattenedMembers,
  OBJECT_BRACES,
  type ObjectMember,
  objectRecords,
} from './object-records.ts';
import { MaybeBase64 } from './maybe-base64.ts';
import type { DotenvOptions } from './readers/dotenv.ts';
import { manifestRecords } from './readers/kubernetes.ts';
import { consulRecord, etcdRecord, KVSTORE_FIELDS, kvstoreRecord } from './records.ts';

export const FORMATS = ['export', 'consul', 'etcd', 'object', 'env'] as const;
export type Format = (typeof FORMATS)[number];

export interface ReadOptions {
  /** If absent, the format is detected from the content. */
  readonly format?: Format | undefined;
  /** Whether the file name indicates a `.env` file. */
  readonly isNamedEnv?: boolean;
  readonly envHash?: DotenvOptions['hash'];
  /** If set, the file is an object, and its nested values become keys, whose parts this joins. */
  readonly separator?: string | undefined;
  /** Whether a manifest of Kubernetes is read as any other object, in place of its data. */
  readonly keepsManifest?: boolean;
  readonly warn: (message: string) => void;
}

const ARRAY_BRACKETS = ['[', ']'] as const;
const ETCD_FIELDS = ['header', 'kvs', 'more', 'count'] as const;
/** An object with more members than this cannot be a record in any format. */
const FIELDS_MAX = 32;
/** An etcd dump that begins with this many empty values is treated as a keys-only dump. */
const EMPTY_VALUES_MAX = 100_000;
/** A manifest of Kubernetes has one of these members near its start. */
const MANIFEST_MEMBER = /"(?:apiVersion|kind)"\s*:/;
const MANIFEST_START_CHARS = 65_536;

/** The first members of the outermost object, from which the format is detected. */
interface Preview {
  readonly members: readonly JsonMember[];
  /** The total length of their values. */
  readonly chars: number;
  /** `size-limit` means that the object is too large to be one record. */
  readonly endsAt: 'end-of-object' | 'kvs' | 'size-limit';
}

export class ImportFile {
  readonly #input: JsonInput;
  readonly #options: ReadOptions;
  /** Whether the file has turned out to be an export, in which each line is an independent record. */
  isLineBased = false;

  constructor(chunks: AsyncIterable<Uint8Array>, options: ReadOptions) {
    this.#input = new JsonInput(chunks);
    this.#options = options;
  }

  /**
   * Yields the file's keys. Unless a format is given, the first character decides:
   *   - `[` begins an array of records (`consul` or `export`).
   *   - `{` begins an `export`, an `etcd` dump or an `object` of keys.
   *   - Anything else is a `.env` file.
   *
   * If a JSON format is given, the file must begin with a character listed for that format. For
   * `peek` and `expect`, the empty string means the end of the file.
   */
  async *records(): AsyncGenerator<Imported, void> {
    const { format, separator } = this.#options;
    try {
      const firstCharacter = await this.#input.peek();
      if (firstCharacter === '') return;
      if (separator !== undefined) return yield* this.#readFlattened(firstCharacter, separator);
      const startsLikeJson = firstCharacter === '{' || firstCharacter === '[';
      const isDotenv = format === undefined ? !startsLikeJson : format === 'env';
      if (isDotenv) return yield* await this.#readDotenv();
      if (this.#options.envHash !== undefined)
        throw new Unreadable('line 1', '--env-hash is for .env files, and this is JSON');
      yield* this.#readJson(firstCharacter);
      await this.#input.expect('');
    } finally {
      await this.#input.close();
    }
  }

  async *#readFlattened(firstCharacter: string, separator: string): AsyncGenerator<Imported, void> {
    if (firstCharacter !== '{') {
      const cause =
        firstCharacter === '['
          ? '--flatten needs a JSON object or a YAML mapping: import a list of records with --key-column'
          : '--flatten needs a JSON object or a YAML mapping: if this is YAML or TOML, name it with --format';
      throw new Unreadable(`line ${this.#input.line}`, cause);
    }
    const manifest = this.#manifestRecords(await this.#peekManifestMembers(), this.#input.line);
    if (manifest !== undefined) return yield* manifest;
    yield* objectRecords(flattenedMembers(this.#input, separator), this.#options);
    await this.#input.expect('');
  }

  /** Returns the members of the whole file if it may be a manifest. Consumes no input. */
  async #peekManifestMembers(): Promise<readonly JsonMember[]> {
    if (!MANIFEST_MEMBER.test(await this.#input.lookAhead(MANIFEST_START_CHARS))) return [];
    const text = await this.#input.lookAhead(Limits.valueBytesMax);
    if (text.length >= Limits.valueBytesMax) return [];
    try {
      checkJsonSyntax(text);
    } catch (error) {
      // The reader of the object reports it.
      if (error instanceof JsonSyntaxError) return [];
      throw error;
    }
    return membersOf(text, FIELDS_MAX + 1);
  }

  #manifestRecords(members: readonly JsonMember[], line: number): readonly Imported[] | undefined {
    if (this.#options.keepsManifest === true) return undefined;
    return manifestRecords(members, `line ${line}`);
  }

  #readJson(firstCharacter: string): AsyncGenerator<Imported, void> {
    const { format } = this.#options;
    if (firstCharacter === '[' && format !== 'etcd' && format !== 'object')
      return this.#readArray();
    if (firstCharacter === '{' && format !== 'consul') {
      return format === 'export' ? this.#readExportLines() : this.#readObject();
    }
    throw new Unreadable(`line ${this.#input.line}`, `this is not the format ${format}`);
  }

  async #readDotenv(): Promise<Iterable<Imported, void>> {
    const { format, isNamedEnv = false, envHash, warn } = this.#options;
    const { line: firstLine } = this.#input;
    const max = Limits.valueBytesMax;
    const text = await this.#input.lookAhead(max + 1);
    if (text.length <= max) {
      // Imported lazily, because the package costs start time.
      const { dotenvRecords } = await import('./readers/dotenv.ts');
      return dotenvRecords(text, {
        firstLine,
        isDeclaredAsDotenv: isNamedEnv || format === 'env',
        hash: envHash,
        warn,
      });
    }
    const cause = `this is not JSON, and a .env file may have at most ${max} characters`;
    throw new Unreadable(`line ${firstLine}`, cause);
  }

  async *#readExportLines(): AsyncGenerator<Imported, void> {
    this.isLineBased = true;
    while ((await this.#input.peek()) !== '') {
      const place = `line ${this.#input.line}`;
      yield kvstoreRecord(await this.#readRecord(place), place);
    }
  }

  /** Reads an array: a Consul export, or export lines joined by `jq --slurp`. */
  async *#readArray(): AsyncGenerator<Imported, void> {
    let { format } = this.#options;
    const undecided = new MaybeBase64(format === undefined);
    for await (const itemNumber of this.#input.elements(ARRAY_BRACKETS)) {
      const place = `line ${this.#input.line}, item ${itemNumber}`;
      if (itemNumber === 1 && /[a-z]/i.test(await this.#input.peek()))
        throw new Unreadable(place, 'this is not a JSON object: if it is TOML, add --format toml');
      const members = await this.#readRecord(place);
      // The first record decides the format: only Consul's records have `flags`.
      format ??= members.some(([name]) => name.toLowerCase() === 'flags') ? 'consul' : 'export';
      if (itemNumber === 1) refuseWithoutKey(members, place);
      if (format === 'consul') yield consulRecord(members, place);
      else yield* undecided.add(kvstoreRecord(members, place), members.length);
    }
    yield* undecided.end();
  }

  async #readRecord(place: string): Promise<readonly JsonMember[]> {
    const source = await this.#input.readValueText();
    if (!source.startsWith('{')) throw new Unreadable(place, 'this is not an object with a key');
    return membersOf(source, FIELDS_MAX + 1);
  }

  /**
   * Reads a top-level object. Its first members determine whether it is the first line of an
   * export, an etcd dump, or an object of keys.
   */
  async *#readObject(): AsyncGenerator<Imported, void> {
    const { format } = this.#options;
    const { line } = this.#input;
    const { preview, allMembers } = await previewMembers(this.#topMembers());
    const looksLikeEtcd = preview.endsAt === 'kvs' || isEmptyEtcd(preview.members);
    if (format === 'etcd' || (format === undefined && looksLikeEtcd)) {
      return yield* this.#readEtcdDump(allMembers, line);
    }
    if (format === undefined && (await this.#isExport(preview, line))) {
      if (preview.chars > RECORD_CHARS_MAX) throw recordTooLargeError(line);
      // The preview has consumed the export's first line.
      yield kvstoreRecord(preview.members, `line ${line}`);
      return yield* this.#readExportLines();
    }
    const isWhole = preview.endsAt === 'end-of-object';
    const manifest = isWhole ? this.#manifestRecords(preview.members, line) : undefined;
    yield* manifest ?? objectRecords(allMembers, this.#options);
  }

  /**
   * Yields the members of the outermost object. At etcd's `kvs` array, the input stops before the
   * `[`, and the consumer must read the array before it asks for the next member.
   */
  async *#topMembers(): AsyncGenerator<ObjectMember, void> {
    const input = this.#input;
    for await (const _ of input.elements(OBJECT_BRACES)) {
      const { line } = input;
      const name = await input.readMemberName();
      const isList = (await input.peek()) === '[';
      const isKvs = name === 'kvs' && isList && this.#options.format !== 'object';
      yield { name, line, source: isKvs ? undefined : await input.readValueText() };
    }
  }

  /**
   * Distinguishes an export line from an object of keys: `{"key": "a", "value": "1"}` is the single
   * key `a`, but `{"host": "db", "key": "secret"}` is two keys. Throws `Unreadable` if both
   * readings are plausible.
   */
  async #isExport({ members, endsAt }: Preview, line: number): Promise<boolean> {
    const isOneLine = this.#input.line === line;
    const names = members.map(([name]) => name);
    if (!names.includes('key')) return false;
    if (isOneLine && (names.includes('value') || names.includes('omitted_bytes'))) return true;
    if (endsAt !== 'end-of-object') return false;
    // A second top-level object follows, which happens only in an export.
    if ((await this.#input.peek()) === '{') return true;
    const resemblesExportField = (name: string): boolean =>
      similarName(name, KVSTORE_FIELDS) !== undefined;
    const others = names.filter((name) => name !== 'key');
    // The file is a single object with a member `key`. It may still be an export in two cases:
    //   - The object is on one line, and has either no other name, or some name that resembles an
    //     export field.
    //   - The object spans several lines, has `value`, and all its names resemble export fields.
    const mayBeExport = isOneLine
      ? others.length === 0 || others.some(resemblesExportField)
      : others.includes('value') && others.every(resemblesExportField);
    if (!mayBeExport) return false;
    throw new Unreadable(
      `line ${line}`,
      'this may be one key with its fields, or several keys of which one is named "key": add --format export or --format object',
    );
  }

  /**
   * Yields the keys of an etcd dump, then rejects the dump if it is partial. In a partial dump,
   * `more` is true, or the file has fewer keys than `count` says.
   */
  async *#readEtcdDump(
    allMembers: AsyncIterable<ObjectMember>,
    line: number,
  ): AsyncGenerator<Imported, void> {
    const members: JsonMember[] = [];
    const fieldsSoFar = () => new Fields(members, ETCD_FIELDS, `line ${line}`);
    let keyCount = 0;
    for await (const { name, source } of allMembers) {
      members.push([name, source ?? '[]']);
      if (!ETCD_FIELDS.some((each) => each === name)) {
        const cause = `an etcd dump has no field ${quoted(name)}; --format object reads an object of keys`;
        throw new Unreadable(`line ${line}`, cause);
      }
      // `kvs` must be absent or an array. A streamed array was recorded above as `[]`.
      const kvsJson = fieldsSoFar().rawJson('kvs');
      if (kvsJson !== undefined && kvsJson !== '[]') {
        fieldsSoFar().refuseInvalid('kvs', 'a list');
      }
      if (source === undefined) keyCount = yield* this.#etcdRecords();
    }
    const fields = fieldsSoFar();
    const [more = 'false', count = 0n] = [fields.rawJson('more'), fields.integer('count')];
    if (more !== 'true' && more !== 'false') fields.refuseInvalid('more', 'true or false');
    if (more === 'true' || count > keyCount) {
      fields.refuse(
        `the dump has only ${keyCount} of ${count > keyCount ? count : 'more'} keys: create it without --limit and --count-only, or remove "more" and "count" to import this part`,
      );
    }
  }

  /**
   * Yields the records of `kvs`, and returns their number.
   *
   * In a dump made with `--keys-only`, every value is empty, and such a dump must not be imported.
   * So records are held back until a non-empty value appears. An explicit `--format etcd` turns
   * this check off.
   */
  async *#etcdRecords(): AsyncGenerator<Imported, number> {
    const buffered: Imported[] = [];
    let count = 0;
    let mayYield = this.#options.format === 'etcd';
    for await (const itemNumber of this.#input.elements(ARRAY_BRACKETS)) {
      count = itemNumber;
      const place = `line ${this.#input.line}, item ${count} of kvs`;
      const record = etcdRecord(await this.#readRecord(place), place);
      mayYield ||= record.value.length > 0;
      buffered.push(record);
      if (buffered.length > EMPTY_VALUES_MAX) throw keysOnlyError(this.#input.line);
      if (mayYield) yield* buffered.splice(0);
    }
    // Records are still buffered only if every value was empty. That is harmless if all of them
    // have a lease, because the import skips keys with a lease.
    if (buffered.some(({ isLeased }) => isLeased !== true)) throw keysOnlyError(this.#input.line);
    yield* buffered;
    return count;
  }
}

/** Reads the first members of an object. `allMembers` yields them again, followed by the rest. */
async function previewMembers(
  unread: AsyncGenerator<ObjectMember, void>,
): Promise<{ preview: Preview; allMembers: AsyncIterable<ObjectMember> }> {
  const alreadyRead: ObjectMember[] = [];
  const members: JsonMember[] = [];
  let chars = 0;
  const endAt = (endsAt: Preview['endsAt']) => ({
    preview: { members, chars, endsAt },
    allMembers: concatenate(alreadyRead, unread),
  });
  while (members.length <= FIELDS_MAX && chars <= RECORD_CHARS_MAX) {
    const { value: member } = await unread.next();
    if (member === undefined) return endAt('end-of-object');
    alreadyRead.push(member);
    if (member.source === undefined) return endAt('kvs');
    members.push([member.name, member.source]);
    chars += member.source.length;
  }
  return endAt('size-limit');
}

function refuseWithoutKey(members: readonly JsonMember[], place: string): void {
  if (members.some(([name]) => similarName(name.toLowerCase(), ['key']) !== undefined)) return;
  throw new Unreadable(
    place,
    '"key" is missing; to import records, name their key with --key-column',
  );
}

function keysOnlyError(line: number): Unreadable {
  return new Unreadable(
    `line ${line}`,
    'the dump has no values: create it without --keys-only, or add --format etcd if they are all empty',
  );
}

/** etcd leaves `kvs` out when there are no keys. */
function isEmptyEtcd(members: readonly JsonMember[]): boolean {
  const header = members.find(([name]) => name === 'header')?.[1] ?? '';
  const hasRevision = header.startsWith('{') && /"revision"\s*:/.test(header);
  return hasRevision && members.every(([name]) => ETCD_FIELDS.some((each) => each === name));
}

async function* concatenate<Item>(
  leadingMembers: Iterable<Item>,
  remainingMembers: AsyncIterable<Item>,
) {
  yield* leadingMembers;
  yield* remainingMembers;
}
