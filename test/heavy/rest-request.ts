/** Expresses a request in REST, by the route that its operation declares. */
import { type OperationName, operationOf, type Route } from '@kvstore/api';
import type { HttpRequest } from './http-request.ts';

/** A message with the declared names. Bytes are text. */
export type Fields = Readonly<Record<string, unknown>>;

/** The longest time limit, so that no answer depends on the load of the machine. */
export const TIMEOUT = 'timeout=60s';

export function restRequest(name: OperationName, request: Fields): HttpRequest {
  const { method, path: template, body: bodyField } = operationOf(name).routes[0] as Route;
  const left = new Map(Object.entries(request));
  const take = (field: string): string | undefined => {
    const value = left.get(field) as string | undefined;
    left.delete(field);
    return value;
  };
  const path = template.replaceAll(/\{(\w+)(?:=\*\*)?\}/g, (_all, field: string) =>
    encodeURIComponent(take(field) ?? ''),
  );
  if (bodyField === '*') {
    return { method, target: `${path}?${TIMEOUT}`, body: JSON.stringify(Object.fromEntries(left)) };
  }
  const body = take(bodyField);
  const type = bodyField === 'patch' ? 'application/merge-patch+json' : take('content_type');
  const query = new URLSearchParams([...left].flatMap(parametersOf)).toString();
  return {
    method,
    target: `${path}?${TIMEOUT}${query && `&${query}`}`,
    headers: type === undefined ? {} : { 'content-type': type },
    body,
  };
}

function parametersOf([name, value]: readonly [string, unknown]): [string, string][] {
  if (name === 'ttl_seconds') return [['ttl', `${String(value)}s`]];
  if (name === 'tags') return Object.entries(value as Fields).map((tag) => ['tag', tag.join('=')]);
  return [value].flat().map((each) => [name, String(each)]);
}
