/**
 * Converts the OpenAPI document to a Postman collection (format 2.1), which Bruno imports too.
 *
 * Those tools can import OpenAPI, but then send a made-up value for each optional parameter, which
 * the store refuses. Here a parameter is turned on only if it is required or has an example.
 *
 * Invariant: a run of the whole collection changes no user, role, member or setting. Such requests
 * use the variable `adminUrl`, which is not set.
 */
import type { Parameter } from './parameters.ts';
import type { Schema } from './schemas.ts';

interface Media {
  readonly example?: unknown;
  readonly examples?: Readonly<Record<string, { readonly value: unknown }>>;
  readonly schema: { readonly examples?: readonly unknown[] };
}

interface Operation {
  readonly tags: readonly string[];
  readonly summary: string;
  readonly description?: string;
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: {
    readonly required?: boolean;
    readonly content: Readonly<Record<string, Media>>;
  };
}

interface Document {
  readonly info: { readonly title: string; readonly description: string };
  readonly tags: readonly { readonly name: string; readonly description?: string }[];
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

const FORMAT = 'https://schema.getpostman.com/json/collection/v2.1.0/collection.json';
const ADMIN_PATH = '/api/v1/admin/';
const GRANT = { method: 'post', path: '/api/v1/leases' };
/** In the examples, this number stands for the lease that was granted. */
const EXAMPLE_LEASE = /\b4096\b/g;
const REMEMBER_LEASE = {
  listen: 'test',
  script: { exec: ["pm.collectionVariables.set('lease', pm.response.json().lease);"] },
};
const ADMIN_NOTE =
  'Requests that change users, members or settings use the variable `adminUrl`, which is not set, so that none is sent by accident. To send one, set it to `{{baseUrl}}`. Other requests write and delete example keys.';

/**
 * The caller adds the variable `baseUrl`. The requests have no credentials of their own, so they
 * inherit those of the collection.
 */
export function postmanCollection(openApi: Schema): object {
  const { info, tags, paths } = openApi as unknown as Document;
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
  );
  return {
    info: { name: info.title, description: `${ADMIN_NOTE}\n\n${info.description}`, schema: FORMAT },
    item: tags.map(({ name, description }) => ({
      name,
      description,
      item: routes
        .filter(({ operation }) => operation.tags.includes(name))
        .map(({ path, method, operation }) => ({
          name: operation.summary,
          request: requestOf(method, path, operation),
          ...(method === GRANT.method && path === GRANT.path && { event: [REMEMBER_LEASE] }),
        })),
    })),
  };
}

function requestOf(method: string, route: string, operation: Operation): object {
  const { description, parameters = [], requestBody } = operation;
  const placedIn = (place: Parameter['in']) =>
    parameters.filter((parameter) => parameter.in === place).map(settingOf);
  const path = route.replaceAll(/\{(\w+)\}/g, ':$1');
  const host = method !== 'get' && route.startsWith(ADMIN_PATH) ? '{{adminUrl}}' : '{{baseUrl}}';
  const query = placedIn('query');
  const sent = query.filter(({ disabled }) => !disabled).map(({ key, value }) => `${key}=${value}`);
  // An optional body is another use of the route than its example parameters, as for PATCH with `ttl`.
  const hasBody = requestBody?.required === true || sent.length === 0;
  const [contentType, media] = (hasBody && Object.entries(requestBody?.content ?? {})[0]) || [];
  return {
    method: method.toUpperCase(),
    description,
    url: {
      raw: `${host}${path}${sent.length > 0 ? '?' : ''}${sent.join('&')}`,
      host: [host],
      path: path.split('/').slice(1),
      variable: placedIn('path'),
      query,
    },
    header: [
      ...(contentType === undefined ? [] : [{ key: 'Content-Type', value: contentType }]),
      ...placedIn('header'),
    ],
    body: media && bodyOf(media),
  };
}

function settingOf({ name, description, required, example }: Parameter) {
  const first: unknown = Array.isArray(example) ? example[0] : example;
  return {
    key: name,
    value: withLease(typeof first === 'string' ? first : (JSON.stringify(first) ?? '')),
    description,
    disabled: required !== true && first === undefined,
  };
}

function bodyOf({ example, examples = {}, schema }: Media): object {
  const value = example ?? Object.values(examples)[0]?.value ?? schema.examples?.[0] ?? {};
  const isText = typeof value === 'string';
  return {
    mode: 'raw',
    raw: isText ? value : withLease(JSON.stringify(value, withoutPassword, 2)),
    options: { raw: { language: isText ? 'text' : 'json' } },
  };
}

function withLease(example: string): string {
  return example.replaceAll(EXAMPLE_LEASE, '{{lease}}');
}

/** An example's password is public. An empty one sets none. */
function withoutPassword(name: string, value: unknown): unknown {
  return name === 'password' ? '' : value;
}
