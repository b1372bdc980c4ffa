import type { Peer } from '../mirror/peer.ts';

/**
 * Sends one request to another store: POST if there is a `body`, otherwise GET. Rejects with an
 * error whose message is for the operator.
 */
export async function ask(
  peer: Peer,
  path: string,
  timeoutMs: number,
  body?: Readonly<Record<string, object>>,
): Promise<object> {
  // `timeoutMs` is the idle timeout. This signal also limits the total time, in case a response
  // never ends.
  const signal = AbortSignal.timeout(2 * timeoutMs);
  const answer = await peer.call(body ? 'POST' : 'GET', path, body ?? {}, timeoutMs, signal);
  if ('kind' in answer && 'detail' in answer)
    throw new Error(String(answer.detail).replace(/[.]$/, ''));
  return answer;
}
