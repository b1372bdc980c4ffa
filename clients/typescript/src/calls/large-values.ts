/**
 * Reads values larger than 320 KiB. The store omits them from entries, and reports only their size.
 * They are read separately, in parts. If a response breaks off, the value is requested again from
 * its start, and the bytes that were already delivered are skipped.
 *
 * The key may have changed since its entry was read. So the entry's version is looked for at these
 * revisions, in order:
 *   1. The revision of the caller's read, if it named one.
 *   2. The current revision.
 *   3. The revision that wrote the version or, if that is compacted, the oldest retained revision.
 */
import type { Credentials } from '../http/credentials.ts';
import { buildHttpCall, isDotSegment } from '../http/operation-call.ts';
import type { Transport } from '../http/transport.ts';
import { Entry, type JsonEntry } from '../model/entry.ts';
import { errorFromProblem, KvError, type Problem } from '../model/errors.ts';
import { type CallOptions, callOptionsOf, type ReadOptions } from '../model/options.ts';
import { concatParts, type PartsReader, readerOf } from '../model/parts.ts';
import { fromJsonBytes } from '../model/value.ts';
import { backoffMs } from '../runtime/backoff.ts';
import type { Slots } from '../runtime/slots.ts';
import { sleep } from '../runtime/timer.ts';

/** An opened version of a key: the revision that wrote it, and a reader of its value. */
interface OpenedVersion {
  readonly revision: number;
  readonly reader: PartsReader;
}

/** The maximum number of consecutive attempts that receive no new bytes. */
const TRIES_MAX = 5;
const RETRY = { pauseMsMin: 100, pauseMsMax: 500 };
/** A read that names no revision gets the current one. */
const CURRENT_REVISION = undefined;

const QUERY = `query ($key: String!, $namespace: String, $revision: BigInt, $consistency: Consistency) {
  key(key: $key, namespace: $namespace, revision: $revision, consistency: $consistency) { value modRevision }
}`;

/** A value is fetched with `eventual` if its entry was, because a standby serves no other read. */
type FetchOptions = CallOptions & { readonly isEventual: boolean };

export class LargeValues {
  readonly #transport: Transport;
  /** Limits how many values are read into memory at once. */
  readonly #concurrencySlots: Slots;
  readonly #credentials: Credentials;

  constructor(transport: Transport, slots: Slots, credentials: Credentials) {
    this.#credentials = credentials;
    this.#transport = transport;
    this.#concurrencySlots = slots;
  }

  /** Returns the entry with its value or, with `omitLarge`, with a way to stream it. */
  async loadValue(
    entry: Entry,
    options: ReadOptions & { readonly revision?: number | undefined } = {},
  ): Promise<Entry> {
    if (entry.hasValue) return entry;
    const entryJson = entry.toJSON();
    const consistency = options.consistency ?? this.#transport.settings.consistency;
    const call = { ...callOptionsOf(options), isEventual: consistency === 'eventual' };
    const parts = () => this.#readParts(entryJson, call, options.revision);
    if (options.omitLarge === true) return new Entry(entryJson, { readChunks: parts });
    return this.#concurrencySlots.run(async () => {
      const all: Uint8Array[] = [];
      for await (const part of parts()) all.push(part);
      return new Entry(entryJson, { bytes: concatParts(all, entry.size) });
    });
  }

  /**
   * Yields the value part by part. If the response breaks off, opens the same version again and
   * continues. `readRevision` is the revision at which the caller read the entry, if it named one.
   */
  async *#readParts(
    entryJson: JsonEntry,
    options: FetchOptions,
    readRevision?: number,
  ): AsyncGenerator<Uint8Array, void> {
    const { key, omitted_bytes: totalBytes = 0 } = entryJson;
    let receivedBytes = 0;
    let triesWithoutProgress = 0;
    while (receivedBytes < totalBytes) {
      const { reader } =
        (await this.#openAtReadRevision(entryJson, readRevision, options)) ??
        (await this.#openCurrentOrPast(entryJson, options));
      // The byte offset within the value that this attempt has reached.
      let attemptOffset = 0;
      let cause: unknown;
      const onReadFailed = (thrown: unknown): undefined => {
        options.signal?.throwIfAborted();
        cause = thrown;
        return undefined;
      };
      try {
        for (;;) {
          const next = await this.#transport
            .withTimeout(reader.next(), options)
            .catch(onReadFailed);
          // The attempt is over when a read fails or the response ends.
          if (next?.value === undefined || next.done === true) break;
          // Every attempt reads from the start of the value, so skip the bytes that were already
          // yielded.
          const newBytes = next.value.subarray(Math.max(receivedBytes - attemptOffset, 0));
          attemptOffset += next.value.length;
          if (newBytes.length === 0) continue;
          receivedBytes += newBytes.length;
          triesWithoutProgress = 0;
          this.#transport.recordProgress();
          yield newBytes;
        }
      } finally {
        discard(reader);
      }
      if (receivedBytes >= totalBytes) return;
      triesWithoutProgress++;
      if (options.retry === false || triesWithoutProgress === TRIES_MAX) {
        const message = `the value of ${JSON.stringify(key)} ended after ${receivedBytes} of ${totalBytes} bytes`;
        throw new KvError('UNAVAILABLE', message, { retryable: true, cause });
      }
      await sleep(backoffMs(RETRY, triesWithoutProgress - 1), options.signal);
    }
  }

  /**
   * Opens the entry's value at the revision of the caller's read, `atRevision`. Returns undefined
   * if the caller named no revision, or the version is not found there.
   *
   * This method is tried first, because `#openCurrentOrPast` starts with a read of the current
   * revision. A fenced region (one barred from acting as the primary) refuses that read, and serves
   * only past revisions.
   */
  async #openAtReadRevision(
    entryJson: JsonEntry,
    atRevision: number | undefined,
    options: FetchOptions,
  ): Promise<OpenedVersion | undefined> {
    if (atRevision === undefined) return undefined;
    const found = await this.#open(entryJson, atRevision, options).catch((thrown: unknown) => {
      if (KvError.is(thrown, 'KEY_NOT_FOUND') || KvError.is(thrown, 'REVISION_COMPACTED'))
        return undefined;
      throw thrown;
    });
    if (found === undefined || found.revision === entryJson.mod_revision) return found;
    discard(found.reader);
    return undefined;
  }

  /** Opens the entry's version at the current revision, or else in the history (steps 2 and 3). */
  async #openCurrentOrPast(entryJson: JsonEntry, options: FetchOptions): Promise<OpenedVersion> {
    const { key, mod_revision: revision = 0 } = entryJson;
    // An unchanged key can be read now, even if the revision that wrote it has been compacted.
    const found =
      (await this.#tryOpenVersion(entryJson, CURRENT_REVISION, options)) ??
      (await this.#tryOpenVersion(entryJson, revision, options));
    if (found !== undefined) return found;
    const message = `the value of ${JSON.stringify(key)} at revision ${revision} is no longer kept`;
    throw new KvError('REVISION_COMPACTED', message);
  }

  /**
   * Returns undefined if the key is missing at `atRevision`, or has another version there. If
   * `atRevision` wrote the version but is compacted, tries the oldest retained revision instead.
   */
  async #tryOpenVersion(
    entryJson: JsonEntry,
    atRevision: number | undefined,
    options: FetchOptions,
  ): Promise<OpenedVersion | undefined> {
    const { mod_revision: writtenAt = 0 } = entryJson;
    let found: OpenedVersion;
    try {
      found = await this.#open(entryJson, atRevision, options);
    } catch (thrown) {
      if (KvError.is(thrown, 'KEY_NOT_FOUND')) return undefined;
      if (atRevision !== writtenAt || !KvError.is(thrown, 'REVISION_COMPACTED')) throw thrown;
      // A version outlives the revision that wrote it. If it was written at 5 and replaced at 20,
      // and history now starts at 10, it can still be read at 10.
      const { oldest } = thrown.details;
      if (typeof oldest !== 'number') throw thrown;
      return this.#tryOpenVersion(entryJson, oldest, options);
    }
    if (found.revision === writtenAt) return found;
    discard(found.reader);
    return undefined;
  }

  /**
   * Opens whichever version the key had at `atRevision`, which may be `CURRENT_REVISION`. The
   * caller must check that this is the wanted version.
   */
  #open(
    entryJson: JsonEntry,
    atRevision: number | undefined,
    options: FetchOptions,
  ): Promise<OpenedVersion> {
    const { key, namespace = '', content_encoding: coding = '', mod_revision = 0 } = entryJson;
    const keyFields = { namespace, key, ...(atRevision !== undefined && { revision: atRevision }) };
    // Use GraphQL in the two cases that REST cannot serve: `fetch` would decompress a value that
    // has a content encoding, and a URL path cannot name the keys `.` and `..`.
    if (coding !== '' || isDotSegment(key)) {
      const consistency = options.isEventual ? 'EVENTUAL' : undefined;
      return this.#openWithGraphql({ ...keyFields, consistency }, options);
    }
    // This request asks for the raw bytes. `min_revision` is there to make this URL differ from the
    // one that returned the entry as JSON. Both responses have the same ETag, so a browser might
    // otherwise answer with the cached JSON.
    const request = buildHttpCall('Get', {
      ...keyFields,
      min_revision: mod_revision,
      ...(options.isEventual && { consistency: 'eventual' }),
    });
    const call = { ...request, headers: {}, isStreamed: true, proof: '' };
    return this.#transport.run(call, this.#credentials, options, ({ headers, body }) => {
      if (!body)
        throw new KvError('UNIMPLEMENTED', 'large values need a fetch whose responses have a body');
      const reader = readerOf(body);
      // A proxy that compresses may drop the ETag, or turn `"2"` into `W/"2"` or `"2-gzip"`.
      const revision = headers.get('kv-mod-revision') ?? headers.get('etag')?.match(/\d+/)?.[0];
      if (revision !== undefined) return { revision: Number(revision), reader };
      discard(reader);
      throw new KvError(
        'UNAVAILABLE',
        'a large value has arrived without its revision: configure the proxy to forward the header KV-Mod-Revision',
      );
    });
  }

  #openWithGraphql(variables: object, options: CallOptions): Promise<OpenedVersion> {
    const call = {
      method: 'POST',
      path: '/graphql',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query: QUERY, variables }),
      isWrite: false,
      needsIdempotencyKey: false,
    };
    return this.#transport.run(call, this.#credentials, options, ({ text }) => {
      const { data, errors } = JSON.parse(text) as {
        readonly data?: {
          readonly key: { readonly value: string; readonly modRevision: number } | null;
        };
        readonly errors?: readonly { readonly extensions: Problem }[];
      };
      if (errors?.[0] !== undefined) throw errorFromProblem(errors[0].extensions);
      if (data?.key === undefined) throw new TypeError('the answer has no key');
      if (data.key === null)
        throw new KvError('KEY_NOT_FOUND', 'There is no such key in this namespace.');
      const { value, modRevision: revision } = data.key;
      return {
        revision,
        reader: readerOf(singleChunk(fromJsonBytes({ value, encoding: 'base64' }))),
      };
    });
  }
}

async function* singleChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

/** Cancels the reader without waiting. */
function discard(reader: PartsReader): void {
  Promise.resolve(reader.cancel()).catch(() => undefined);
}
