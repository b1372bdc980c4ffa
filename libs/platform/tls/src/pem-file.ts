/**
 * Reads certificates and keys in PEM or DER, with or without a byte-order mark. An unusable file
 * causes a `StartError` that names the option for that file. Errors never contain a key.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { DecodeError, decodeText } from '@kvstore/std';

/** A file, and the option that names it. */
export interface NamedFile {
  readonly option: string;
  readonly path: string;
}

interface Block {
  readonly type: string;
  readonly pem: string;
}

const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----.+?-----END \1-----/gs;
const SAVE_AS_PEM_REMEDY = 'Save it as PEM, which begins with -----BEGIN.';

type Certificates = readonly [X509Certificate, ...X509Certificate[]];

export async function readCertificates(file: NamedFile): Promise<Certificates> {
  return certificatesIn(file, await read(file));
}

export function readCertificatesSync(
  file: NamedFile,
  bytesOf: (path: string) => Buffer,
): Certificates {
  let bytes: Buffer;
  try {
    bytes = bytesOf(file.path);
  } catch (error) {
    throw unreadableFileError(file, error);
  }
  return certificatesIn(file, bytes);
}

function certificatesIn(file: NamedFile, bytes: Buffer): Certificates {
  const blocks = blocksOf(bytes);
  const pems = blocks.filter(({ type }) => type === 'CERTIFICATE').map(({ pem }) => pem);
  try {
    // A file without PEM blocks is read as a single DER certificate.
    if (blocks.length === 0) return [new X509Certificate(bytes)];
    const [first, ...rest] = pems.map((pem) => new X509Certificate(pem));
    if (first !== undefined) return [first, ...rest];
  } catch (error) {
    throw unusableFileError(file, 'has no certificate that can be read', SAVE_AS_PEM_REMEDY, error);
  }
  const what = `has no certificate, only a ${blocks[0]?.type.toLowerCase()}`;
  throw unusableFileError(file, what, 'Specify the file that contains the certificate.');
}

export async function readKey(file: NamedFile): Promise<KeyObject> {
  const bytes = await read(file);
  const blocks = blocksOf(bytes);
  const block = blocks.find(({ type }) => type.endsWith('PRIVATE KEY'));
  if (block === undefined && blocks.length > 0) {
    throw unusableFileError(file, 'has no private key', 'Specify the file that contains the key.');
  }
  if (block !== undefined && /\bENCRYPTED\b/.test(block.pem)) {
    const remedy = `Save it without the passphrase: openssl pkey -in ${file.path} -out server.key`;
    throw unusableFileError(file, 'is encrypted with a passphrase', remedy);
  }
  try {
    return block === undefined ? derKey(bytes) : createPrivateKey(block.pem);
  } catch (error) {
    throw unusableFileError(file, 'has no key that can be read', SAVE_AS_PEM_REMEDY, error);
  }
}

export function unusableFileError(
  { option, path }: NamedFile,
  what: string,
  remedy: string,
  cause?: unknown,
): StartError {
  return new StartError('CONFIGURATION', `${option}: ${path} ${what}`, remedy, cause);
}

async function read(file: NamedFile): Promise<Buffer> {
  try {
    return await readFile(file.path);
  } catch (error) {
    throw unreadableFileError(file, error);
  }
}

function unreadableFileError(file: NamedFile, error: unknown): StartError {
  const code = errorCode(error) ?? 'unknown error';
  if (code === 'ENOENT')
    return unusableFileError(file, 'does not exist', 'Correct the path.', error);
  return unusableFileError(
    file,
    `cannot be read (${code})`,
    'Make the file readable by the user that runs this process.',
    error,
  );
}

/** Returns an empty list if the file is not PEM. */
function blocksOf(bytes: Buffer): readonly Block[] {
  try {
    const text = decodeText(bytes);
    return Array.from(text.matchAll(BLOCK), ([pem, type = '']) => ({ type, pem }));
  } catch (error) {
    if (error instanceof DecodeError) return [];
    throw error;
  }
}

function derKey(key: Buffer): KeyObject {
  for (const type of ['pkcs8', 'pkcs1'] as const) {
    try {
      return createPrivateKey({ key, format: 'der', type });
    } catch {
      // Try the next key format.
    }
  }
  return createPrivateKey({ key, format: 'der', type: 'sec1' });
}
