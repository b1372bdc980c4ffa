/**
 * The trusted authority and the client certificate of a command. Without options, the default trust
 * store of Node.js applies.
 */
import type { Arguments, Options } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import type { Identity } from '@kvstore/tls';
import { CommandError } from '../command-error.ts';
import { ExitCode } from './exit-codes.ts';

export type Security = Partial<Pick<Identity, 'ca' | 'cert' | 'key'>>;

export const SECURITY_OPTIONS: Options = {
  'ca-file': {
    value: 'FILE',
    text: 'certificate authority of the store; default: KVSTORE_CA_FILE',
  },
  'cert-file': {
    value: 'FILE',
    text: 'client certificate, if the store requires one; default: KVSTORE_CERT_FILE',
  },
  'key-file': {
    value: 'FILE',
    text: 'private key of the client certificate; default: KVSTORE_KEY_FILE',
  },
};

export function securityOf(given: Pick<Arguments, 'text'>): Promise<Security> {
  const fileOption = (name: string, variable: string) => {
    const path = given.text(name) ?? (process.env[variable] || undefined);
    return path === undefined ? undefined : { option: `--${name}`, path };
  };
  const ca = fileOption('ca-file', 'KVSTORE_CA_FILE');
  const cert = fileOption('cert-file', 'KVSTORE_CERT_FILE');
  const key = fileOption('key-file', 'KVSTORE_KEY_FILE');
  return readSecurity(ca, cert, key);
}

interface NamedFile {
  readonly option: string;
  readonly path: string;
}

export async function readSecurity(
  ca?: NamedFile,
  cert?: NamedFile,
  key?: NamedFile,
): Promise<Security> {
  if (ca === undefined && cert === undefined && key === undefined) return {};
  if ((cert === undefined) !== (key === undefined)) {
    throw new CommandError('a certificate and its key must be given together', ExitCode.usage);
  }
  // Imported lazily, because most commands do not need the TLS library.
  const { readAuthorities, readIdentity } = await import('@kvstore/tls');
  try {
    if (cert !== undefined && key !== undefined) return await readIdentity({ ca, cert, key });
    return ca === undefined ? {} : { ca: await readAuthorities(ca) };
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    throw new CommandError(`${error.message}. ${error.remedy}`, ExitCode.usage);
  }
}

/** Returns the WebSocket implementation for watches, or undefined if the built-in one is enough. */
export async function webSocketWith({
  ca,
  cert,
  key,
}: Security): Promise<typeof WebSocket | undefined> {
  if (ca === undefined && cert === undefined) return undefined;
  const { WebSocket: Socket } = await import('ws');
  class Secured extends Socket {
    constructor(url: string, protocols?: readonly string[]) {
      super(url, protocols, { ca, cert, key });
    }
  }
  return Secured as unknown as typeof WebSocket;
}
