/**
 * The stored form of passwords: `scrypt$N$r$p$salt$hash`, with the last two in base64url. The
 * parameters are in the text, so that the cost can be raised later while old hashes still verify.
 * Only `N` and `p` may vary: `r` is always 8.
 */
import { randomBytes, scrypt, scryptSync, timingSafeEqual } from 'node:crypto';
import { plural } from '@kvstore/std';

/** A low-memory choice among the parameters that OWASP recommends: 16 MiB for each hash in progress. */
const COST = { N: 16_384, r: 8, p: 5 } as const;
const SALT_BYTES = 16;
const HASH_BYTES = 32;
/**
 * Limits on the parameters of externally supplied hashes, so that checking a password cannot stall
 * the process. `N_MAX` allows 64 MiB of memory, and `WORK_MAX` three times the duration of `COST`.
 */
const N_MAX = 65_536;
const WORK_MAX = 3 * COST.N * COST.p;
/** The `maxmem` option of scrypt. It leaves room for overhead above the 64 MiB of `N_MAX`. */
const MEMORY_MAX = 128 << 20;

const PASSWORD_BYTES_MIN = 8;
const PASSWORD_BYTES_MAX = 1_024;

interface Parsed {
  readonly N: number;
  readonly p: number;
  readonly salt: Buffer;
  readonly hash: Buffer;
}

const HASH_FORMAT = /^scrypt\$([1-9]\d{0,4})\$8\$([1-9]\d?)\$([\w-]{22})\$([\w-]{43})$/;

/**
 * Returns why `password` is invalid, as a phrase that follows "the password", or undefined if it is
 * valid.
 */
export function whyPasswordIsInvalid(password: string): string | undefined {
  const bytes = Buffer.byteLength(password);
  if (bytes < PASSWORD_BYTES_MIN)
    return `has ${plural(bytes, 'byte')}, and needs at least ${PASSWORD_BYTES_MIN}`;
  if (bytes > PASSWORD_BYTES_MAX)
    return `has ${bytes} bytes, and may have at most ${PASSWORD_BYTES_MAX}`;
  return undefined;
}

export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(SALT_BYTES);
  const hash = await derive(password, { ...COST, salt });
  return formatHash(salt, hash);
}

/** Blocks the thread, so it is for CLI commands, not for servers. */
export function hashPasswordSync(password: string): string {
  const salt = randomBytes(SALT_BYTES);
  return formatHash(salt, scryptSync(bytesOf(password), salt, HASH_BYTES, COST));
}

export function isPasswordHash(text: string): boolean {
  return parse(text) !== undefined;
}

/** Returns false if `hash` is malformed. */
export async function passwordMatches(password: string, hash: string): Promise<boolean> {
  const parsed = parse(hash);
  return parsed !== undefined && timingSafeEqual(await derive(password, parsed), parsed.hash);
}

/** A dummy hash that matches no password, and takes as long to check as a real one. */
export const DUMMY_HASH = formatHash(Buffer.alloc(SALT_BYTES), Buffer.alloc(HASH_BYTES));

function formatHash(salt: Buffer, hash: Buffer): string {
  const { N, r, p } = COST;
  return ['scrypt', N, r, p, salt.toString('base64url'), hash.toString('base64url')].join('$');
}

function parse(text: string): Parsed | undefined {
  const [, cost, rounds, salt = '', hash = ''] = HASH_FORMAT.exec(text) ?? [];
  const [N, p] = [Number(cost), Number(rounds)];
  const isPowerOfTwo = N > 1 && (N & (N - 1)) === 0;
  if (!isPowerOfTwo || N > N_MAX || N * p > WORK_MAX) return undefined;
  return { N, p, salt: Buffer.from(salt, 'base64url'), hash: Buffer.from(hash, 'base64url') };
}

function derive(
  password: string,
  { N, p, salt }: Pick<Parsed, 'N' | 'p' | 'salt'>,
): Promise<Buffer> {
  const options = { N, r: COST.r, p, maxmem: MEMORY_MAX };
  return new Promise((resolve, reject) => {
    scrypt(bytesOf(password), salt, HASH_BYTES, options, (error, hash) =>
      error ? reject(error) : resolve(hash),
    );
  });
}

/** Normalizes to NFC, because systems encode the same accented letter in different ways. */
function bytesOf(password: string): Buffer {
  return Buffer.from(password.normalize('NFC'));
}
