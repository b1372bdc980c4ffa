/**
 * JSON Merge Patch (RFC 7396) on text, in one pass over the patch and one over the value. Nothing
 * is converted: numbers keep their digits, and members keep their order. New members come last.
 * Both texts are validated beforehand. A value is refused if one of its objects has a patched
 * member twice.
 *
 * Each replica computes the result itself, so all releases must produce exactly the same bytes. The
 * output is therefore fixed by the feature level, and must never change.
 */
import { decodeUtf8, encodeUtf8, skipJsonValue, visitJsonMembers } from '@kvstore/std';
import { JsonScanner } from '../features/json-scanner.ts';

/** The limit for a patch and its result: the largest value that needs no chunks. */
const BYTES_MAX = 320 * 1024;

/** A parsed patch: a map of the members if it is an object, and otherwise its JSON text. */
type Patch = ReadonlyMap<string, Patch> | string;

/** The stored value to patch. `chunks` is set if the value is so large that it is stored in chunks. */
interface Target {
  readonly value: Uint8Array;
  readonly chunks?: object | undefined;
  readonly contentEncoding?: string | undefined;
}

export type MergeResult =
  | { readonly kind: 'merged'; readonly value: Uint8Array }
  | { readonly kind: 'not-json' | 'too-large'; readonly detail: string };

const scanner = new JsonScanner([]);

/** Returns the reason why the patch is invalid, or undefined if it is valid. */
export function invalidPatch(patch: Uint8Array): string | undefined {
  const problem = patch.length > BYTES_MAX ? `has over ${BYTES_MAX} bytes` : scanner.scan(patch);
  return problem && `the patch ${problem}`;
}

/** `patch` must be valid. */
export function mergePatch(target: Target, patch: Uint8Array): MergeResult {
  if (target.chunks !== undefined) return TOO_LARGE;
  const problem =
    target.contentEncoding === undefined ? scanner.scan(target.value) : 'is compressed';
  if (problem !== undefined) return { kind: 'not-json', detail: `the stored value ${problem}` };
  const merge = new Merge(textOf(target.value));
  merge.appendValue(0, readPatch(textOf(patch), 0).patch);
  if (merge.hasRepeatedMember) return REPEATED_MEMBER;
  const value = encodeUtf8(merge.result);
  return value.length > BYTES_MAX ? TOO_LARGE : { kind: 'merged', value };
}

const TOO_LARGE: MergeResult = {
  kind: 'too-large',
  detail: `a value has at most ${BYTES_MAX} bytes before and after a patch`,
};
const REPEATED_MEMBER: MergeResult = {
  kind: 'not-json',
  detail: 'the stored value has a patched member twice in one object',
};

/** `trim` also removes a byte order mark. */
function textOf(json: Uint8Array): string {
  return decodeUtf8(json).trim();
}

function readPatch(text: string, start: number): { readonly patch: Patch; readonly end: number } {
  if (text[start] !== '{') {
    const end = skipJsonValue(text, start);
    return { patch: text.slice(start, end), end };
  }
  const members = new Map<string, Patch>();
  const end = visitJsonMembers(text, start, (name, valueAt) => {
    const member = readPatch(text, valueAt);
    members.set(name, member.patch);
    return member.end;
  });
  return { patch: members, end };
}

class Merge {
  result = '';
  hasRepeatedMember = false;
  readonly #target: string;

  constructor(target: string) {
    this.#target = target;
  }

  /**
   * Appends the patched form of the value at `start`, and returns the offset after that value. If
   * `patch` is undefined, the value is copied unchanged.
   */
  appendValue(start: number, patch: Patch | undefined): number {
    if (typeof patch === 'object' && this.#target[start] === '{')
      return this.#appendObject(start, patch);
    const end = skipJsonValue(this.#target, start);
    this.result += patch === undefined ? this.#target.slice(start, end) : newValue(patch);
    return end;
  }

  /**
   * Appends the patched form of the object at `start`, and returns the offset after that object.
   * First each stored member is copied, patched or dropped. Then the patch's remaining members are
   * added.
   */
  #appendObject(start: number, patch: ReadonlyMap<string, Patch>): number {
    const target = this.#target;
    const unapplied = new Map(patch);
    let separator = '';
    let lastValueEnd = start + 1;
    this.result += '{';
    const end = visitJsonMembers(target, start, (name, valueAt, memberAt) => {
      const change = unapplied.get(name);
      if (patch.has(name)) {
        const isFirstOccurrence = unapplied.delete(name);
        if (!isFirstOccurrence) this.hasRepeatedMember = true;
      }
      // A null in the patch removes the member.
      if (change === 'null') {
        lastValueEnd = skipJsonValue(target, valueAt);
      } else {
        // Copy the member's name and colon.
        this.result += separator + target.slice(memberAt, valueAt);
        separator = ',';
        lastValueEnd = this.appendValue(valueAt, change);
      }
      return lastValueEnd;
    });
    const added = newMembers(unapplied);
    if (added !== '') this.result += separator + added;
    // Copy the closing brace, with any whitespace before it.
    this.result += target.slice(lastValueEnd, end);
    return end;
  }
}

/**
 * The result if there is nothing to merge: the target is missing, or either side is not an object.
 */
function newValue(patch: Patch): string {
  return typeof patch === 'string' ? patch : `{${newMembers(patch)}}`;
}

function newMembers(patch: ReadonlyMap<string, Patch>): string {
  return [...patch]
    .filter(([, member]) => member !== 'null')
    .map(([name, member]) => `${JSON.stringify(name)}:${newValue(member)}`)
    .join(',');
}
