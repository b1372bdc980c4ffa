import type { Target } from '../fault.ts';

/** Sends a request to the first gateway. `path` is below `/api/v1/`. */
export function send(
  { cluster }: Target,
  method: 'PUT' | 'POST',
  path: string,
  body: string | null = null,
): Promise<Response> {
  return fetch(`${cluster.http[0]}/api/v1/${path}`, { method, body });
}
