/**
 * Lets the console show a standby or a demoted region, which answers only `eventual` reads. The
 * console belongs to one gateway, so it cannot move on to the primary as other clients do.
 */
import { useState } from 'preact/hooks';
import { useWindowEvent } from './parts/hooks.ts';

const HAS_CONSISTENCY =
  /\/api\/v1\/(?:keys|history|revisions|namespaces|indexes|usage|aggregate|series|batch\/get)[/?]/;

const SOURCE_CHANGED = 'kvstore-source-changed';
let isLocalCopy = false;

export function showsLocalCopy(): boolean {
  return isLocalCopy;
}

/** Like `fetch`, but repeats a read with `eventual` if this region is not the primary. */
export async function fetchOrReadCopy(url: string, request: RequestInit): Promise<Response> {
  const isRead = request.method === 'GET' || url.includes('/batch/get?');
  const answer = await fetch(url, request);
  if (!isRead || !HAS_CONSISTENCY.test(url)) return answer;
  const isRefused =
    answer.status === 503 && (await answer.clone().text()).includes('"NOT_PRIMARY"');
  // A read at a revision succeeds in any region.
  if (isRefused || (answer.ok && !/[?&](?:revision|cursor)=/.test(url))) {
    isLocalCopy = isRefused;
    dispatchEvent(new Event(SOURCE_CHANGED));
  }
  return isRefused ? fetch(`${url}&consistency=eventual`, request) : answer;
}

export function useLocalCopy(): boolean {
  const [isShown, setShown] = useState(isLocalCopy);
  useWindowEvent(SOURCE_CHANGED, () => setShown(isLocalCopy));
  return isShown;
}
