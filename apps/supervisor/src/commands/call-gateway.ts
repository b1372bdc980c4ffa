/** Calls an operation of the API at one gateway, with the TypeScript client. */
import { readFileSync } from 'node:fs';
import {
  type Fetch,
  KvClient,
  type KvClientOptions,
  type OperationName,
  type ReplyOf,
  type RequestOf,
} from '@kvstore/client';
import { clientTokenIn, decodeLine } from '@kvstore/std';
import type { GatewayEntry } from '../files/cluster-file.ts';
import { askGateway } from './gateway-request.ts';

export interface Timeouts {
  /** The gateway's own time limit. A status takes this long while a process is unresponsive. */
  readonly gatewayMs: number;
  /** Longer than `gatewayMs`, so that the gateway's reply or error can arrive. */
  readonly answerMs: number;
}

/** Makes one attempt. Returns undefined if the gateway does not answer, or else may throw `KvError`. */
export async function callGateway<Name extends OperationName>(
  gateway: GatewayEntry,
  name: Name,
  request: RequestOf<Name>,
  { gatewayMs, answerMs }: Timeouts,
): Promise<ReplyOf<Name> | undefined> {
  let isUnanswered = false;
  const fetch: Fetch = async (url, sent) => {
    isUnanswered = true;
    const path = `${new URL(url).pathname}?timeout=${gatewayMs}ms`;
    const answer = await askGateway(gateway, { ...sent, path, timeoutMs: answerMs });
    if (answer === undefined) throw new Error('no answer');
    isUnanswered = false;
    const { status, headers, text } = answer;
    return {
      status,
      headers: { get: (header) => headers[header]?.toString() ?? null },
      text: () => Promise.resolve(text),
    };
  };
  // The name stands in for the address, because a URL cannot hold an IPv6 zone id.
  const client = new KvClient(gateway.name, { ...credentialsFor(gateway), fetch, retry: false });
  try {
    return await client.call(name, request, { timeout: `${answerMs}ms` });
  } catch (error) {
    if (isUnanswered) return undefined;
    throw error;
  }
}

/**
 * The gateway's token, or else the user from the same variables as `kvstore` reads. If a file cannot
 * be read, no credentials are sent, and the gateway reports what is missing.
 */
function credentialsFor({ auth_token_file: tokenFile }: GatewayEntry): KvClientOptions {
  const { KVSTORE_USER: username, KVSTORE_PASSWORD_FILE: file, KVSTORE_PASSWORD } = process.env;
  try {
    if (tokenFile !== undefined) return { token: clientTokenIn(readFileSync(tokenFile)) };
    const password = file ? decodeLine(readFileSync(file)) : KVSTORE_PASSWORD;
    return username && password !== undefined ? { user: { username, password } } : {};
  } catch {
    return {};
  }
}
