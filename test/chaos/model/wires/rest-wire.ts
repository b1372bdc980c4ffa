/** REST as the reference describes it, without the client library. */
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import { type Conditions, routes } from '../../../../clients/typescript/src/gen/operations.ts';
import { errorOf, type Http, type HttpRequest } from './http.ts';
import type { Fields, WatchReply, WatchRequest, Wire } from './wire.ts';

export class RestWire implements Wire {
  readonly #http: Http;

  constructor(http: Http) {
    this.#http = http;
  }

  async call<Name extends OperationName>(name: Name, request: RequestOf<Name>, timeoutMs: number) {
    const { text, headers } = await this.#http.send(requestOf(name, request as Fields), timeoutMs);
    return replyOf(name, text, headers) as ReplyOf<Name>;
  }

  async *watch({ prefix = '', ...fields }: WatchRequest, signal: AbortSignal) {
    const request = { method: 'GET', path: `/api/v1/watch/${prefix}`, query: queryOf(fields) };
    for await (const { event, data } of this.#http.events(request, signal)) {
      if (event === 'failed' || event === 'compacted') throw errorOf(data);
      yield data as unknown as WatchReply;
    }
  }

  close(): void {
    // Idle connections do not keep the process alive.
  }
}

function requestOf(name: OperationName, request: Fields): HttpRequest {
  const { method, path: template, body: bodyField } = routes[name];
  const { idempotency_key: idempotencyKey, conditions, ...fields } = request;
  const take = (field: string): string => {
    const value = String(fields[field]);
    Reflect.deleteProperty(fields, field);
    return value;
  };
  const path = template.replace(/\{(\w+)[^}]*\}/, (_all, field: string) => take(field));
  const headers: Record<string, string> = {};
  if (typeof idempotencyKey === 'string') headers['idempotency-key'] = idempotencyKey;
  if (bodyField === '*') return { method, path, headers, body: JSON.stringify(fields) };
  const {
    exists,
    version,
    mod_revision_in: [revision] = [],
    mod_revision_not_in: [excluded] = [],
  } = (conditions ?? {}) as Conditions;
  if (exists !== undefined) headers[exists ? 'if-match' : 'if-none-match'] = '*';
  if (revision !== undefined) headers['if-match'] = `"${revision}"`;
  if (excluded !== undefined) headers['if-none-match'] = `"${excluded}"`;
  if (bodyField === 'patch') headers['content-type'] = 'application/merge-patch+json';
  if (bodyField === 'value') headers['content-type'] = take('content_type');
  const body = bodyField === '' ? undefined : take(bodyField);
  // Only a strict delete says whether the key existed.
  const query = queryOf({ ...fields, if_version: version, strict: name === 'Delete' });
  return { method, path, headers, body, query };
}

function queryOf(fields: Fields): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined || value === false) continue;
    if (name === 'keep_ttl') query.set('ttl', 'keep');
    else if (name === 'wait_seconds') query.set('wait', `${Number(value)}s`);
    else if (name === 'ttl_seconds') query.set('ttl', value === 0 ? 'none' : `${Number(value)}s`);
    else for (const each of [value].flat() as string[]) query.append(name, each);
  }
  return query;
}

function replyOf(name: OperationName, text: string, headers: Headers): unknown {
  const revision = Number(headers.get('kv-revision'));
  if (name === 'Delete') return { revision, existed: true };
  if (name === 'Get') {
    return {
      value: text,
      version: Number(headers.get('kv-version')),
      mod_revision: Number(headers.get('kv-mod-revision')),
      create_revision: Number(headers.get('kv-create-revision')),
      revision,
    };
  }
  const { answer } = routes[name];
  return answer === '' ? JSON.parse(text) : { [answer]: JSON.parse(text) };
}
