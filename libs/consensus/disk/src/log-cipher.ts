/**
 * Encryption of one file of the log: a segment, which has a record for each entry, or the base
 * file, which has no records.
 *
 * Both the entry bodies and the chains (running hashes of the log) are encrypted. A chain needs no
 * key to compute, so with readable chains an attacker could hash a guessed body and see whether it
 * matches. The headers are not encrypted, so their chain fields hold zero.
 *
 * Below, `·` means "followed by", and sizes are in bytes.
 *
 *   encryption header: u16 length · wrapped data key · salt (16) · encrypted starting chain (8) · tag (16)
 *   body of a record:  nonce (12) · encrypted body and chain · tag (16)
 *
 * The tag of a record also covers its sequence, index, term and kind. All checksums are computed over
 * the encrypted bytes, so damage and a wrong key are never confused.
 *
 * A nonce must never repeat under one key. A record's sequence number would repeat, after a torn
 * tail is truncated. So a record's nonce is 8 random bytes, drawn when the file is opened, and a
 * counter from 1. The encryption header can use a fixed nonce, because the salt gives each file its
 * own key.
 */
import { randomBytes } from 'node:crypto';
import {
  type DataKey,
  decodeWrappedKey,
  encodeWrappedKey,
  FileCipher,
  keyIdText,
  NONCE_BYTES,
  TAG_BYTES,
  type WrappedKey,
} from '@kvstore/encryption';
import type { Entry } from '@kvstore/raft';
import { LogError } from '@kvstore/sequencer';
import { assert, ByteReader, ByteWriter, type Chain, chain } from '@kvstore/std';

const SALT_BYTES = 16;
const CHAIN_BYTES = 8;
const NONCE_RANDOM_BYTES = 8;
const PURPOSE = 'log';
/** All zeros. No record has this nonce, because their counter starts at 1. */
const HEADER_NONCE = new Uint8Array(NONCE_BYTES);

/** Stored in place of an encrypted chain. */
export const NO_CHAIN = chain(0);
/** The bytes that encryption adds to the body of a record. */
export const CIPHER_OVERHEAD_BYTES = NONCE_BYTES + CHAIN_BYTES + TAG_BYTES;

/** The encryption metadata that is stored once per file. */
export interface EncryptionHeader {
  readonly key: WrappedKey;
  readonly salt: Uint8Array;
  readonly encryptedChain: Uint8Array;
}

/** The unwrapped data keys, by key id. */
export type OpenedKeys = ReadonlyMap<string, DataKey>;

export class LogCipher {
  readonly encryption: EncryptionHeader;
  /** The chain hash before the segment's first record, or at the log's base. */
  readonly startChain: Chain;
  readonly #cipher: FileCipher;
  readonly #nonce = new Uint8Array(NONCE_BYTES);
  /** A view of the last four bytes of `#nonce`, so incrementing the counter changes the nonce. */
  readonly #counter = new DataView(this.#nonce.buffer, NONCE_RANDOM_BYTES);

  private constructor(cipher: FileCipher, encryption: EncryptionHeader, startChain: Chain) {
    this.#cipher = cipher;
    this.encryption = encryption;
    this.startChain = startChain;
    this.#nonce.set(randomBytes(NONCE_RANDOM_BYTES));
  }

  static create({ wrapped: key, secret }: DataKey, startChain: Chain): LogCipher {
    const salt = Uint8Array.from(randomBytes(SALT_BYTES));
    const cipher = new FileCipher(secret, salt, PURPOSE);
    const encryptedChain = cipher.seal(HEADER_NONCE, new ByteWriter().u64(startChain).finish());
    return new LogCipher(cipher, { key, salt, encryptedChain }, startChain);
  }

  /** Throws LOG_FOREIGN if decryption fails: `encryption` has passed its checksum, so the cause is not damage. */
  static open(keys: OpenedKeys, encryption: EncryptionHeader, path: string): LogCipher {
    const id = keyIdText(encryption.key.id);
    const key = keys.get(id);
    assert(key !== undefined, 'all data keys must be unwrapped before the log is opened');
    const cipher = new FileCipher(key.secret, encryption.salt, PURPOSE);
    const plain = cipher.open(HEADER_NONCE, encryption.encryptedChain);
    if (plain === undefined) {
      throw new LogError('LOG_FOREIGN', `${path} cannot be decrypted with its data key ${id}`);
    }
    return new LogCipher(cipher, encryption, chain(new ByteReader(plain).u64()));
  }

  /**
   * Returns the encrypted entry. Its body is written to the start of `target`. Each call uses a new
   * nonce.
   */
  encrypt(entry: Entry, sequence: number, target: Uint8Array): Entry {
    const { index, term, kind } = entry;
    const { length } = entry.body;
    this.#counter.setUint32(0, this.#counter.getUint32(0) + 1);
    // Assemble the plain text (body · chain) in `target`, because a separate buffer costs more than
    // the encryption.
    target.set(entry.body);
    target.set(new ByteWriter(CHAIN_BYTES).u64(entry.chain).view(), length);
    const plain = target.subarray(0, length + CHAIN_BYTES);
    const encrypted = this.#cipher.seal(this.#nonce, plain, associatedDataOf(entry, sequence));
    // Overwrite the plain text with the stored form: nonce · encrypted bytes and their tag.
    target.set(encrypted, NONCE_BYTES);
    target.set(this.#nonce);
    const body = target.subarray(0, length + CIPHER_OVERHEAD_BYTES);
    return { index, term, kind, chain: NO_CHAIN, body };
  }

  /** Undefined unless `stored` came from `encrypt` for this file and sequence. */
  decrypt(stored: Entry, sequence: number): Entry | undefined {
    const { index, term, kind, body } = stored;
    if (body.length < CIPHER_OVERHEAD_BYTES) return undefined;
    const nonce = body.subarray(0, NONCE_BYTES);
    const plain = this.#cipher.open(
      nonce,
      body.subarray(NONCE_BYTES),
      associatedDataOf(stored, sequence),
    );
    if (plain === undefined) return undefined;
    const end = plain.length - CHAIN_BYTES;
    const entryChain = chain(new ByteReader(plain.subarray(end)).u64());
    return { index, term, kind, chain: entryChain, body: plain.subarray(0, end) };
  }
}

function associatedDataOf({ index, term, kind }: Entry, sequence: number): Uint8Array {
  return new ByteWriter(25).u64(sequence).u64(index).u64(term).u8(kind).view();
}

export function writeEncryptionHeader(
  writer: ByteWriter,
  { key, salt, encryptedChain }: EncryptionHeader,
): void {
  writer.bytes16(encodeWrappedKey(key)).raw(salt).raw(encryptedChain);
}

/** Throws `DecodeError`. */
export function readEncryptionHeader(reader: ByteReader): EncryptionHeader {
  return {
    key: decodeWrappedKey(reader.bytes16()),
    salt: reader.raw(SALT_BYTES).slice(),
    encryptedChain: reader.raw(CHAIN_BYTES + TAG_BYTES).slice(),
  };
}
