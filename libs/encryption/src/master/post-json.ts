/** One POST to a key service, bounded in time and size. Redirects are not followed. */
import { HttpClient, LimitError, type ReadTls, textAnswer } from '@kvstore/outbound';

export interface KeyService {
  /** Without a slash at its end. */
  readonly address: string;
  readonly tls?: ReadTls | undefined;
  readonly timeoutMs: number;
}

export interface JsonAnswer {
  readonly status: number;
  /** Undefined if it is not JSON. */
  readonly body: unknown;
}

const ANSWER_BYTES_MAX = 64 * 1024;

/** Rejects with an `Error` whose message is for operators. */
export async function postJson(
  { address, tls, timeoutMs }: KeyService,
  path: string,
  headers: Readonly<Record<string, string>>,
  body: string,
): Promise<JsonAnswer> {
  const request = { method: 'POST', headers, body, timeoutMs };
  try {
    const url = new URL(`${address}${path}`);
    const { status, text } = await new HttpClient({ tls }).send(
      url,
      request,
      textAnswer(ANSWER_BYTES_MAX),
    );
    return { status, body: parsed(text) };
  } catch (error) {
    if (error instanceof LimitError) {
      throw error.code === 'TIMEOUT' ? error : new Error('its answer is too long');
    }
    const code = fieldOf(error, 'code');
    throw typeof code === 'string' ? new Error(`no connection (${code})`, { cause: error }) : error;
  }
}

/** The value at `path` in a JSON document; undefined if there is none. */
export function fieldOf(document: unknown, ...path: readonly string[]): unknown {
  return path.reduce((value, name) => (value as Record<string, unknown> | null)?.[name], document);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
