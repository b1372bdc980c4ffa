import 'reflect-metadata';
import { type DynamicModule, RequestMethod, type Type } from '@nestjs/common';
import { Validator } from '@seriousme/openapi-schema-validator';
import { operationNames } from '@kvstore/api';
import type { StorageStatus } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import { Documented } from '../../../test-support/documented.ts';
import { gatewayForAllTests } from '../../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();
let documented: Documented;

beforeAll(async () => {
  documented = await Documented.of(gateway);
});

const routesOf = ({ paths }: Documented): readonly string[] =>
  Object.entries(paths).flatMap(([path, item]) =>
    Object.keys(item).map((method) => `${method.toUpperCase()} ${path}`),
  );

test('the document is valid OpenAPI 3.1', async () => {
  const answer = await gateway.request('/openapi.json');
  expect(answer.headers['content-type']).toBe('application/json');
  const validator = new Validator();
  expect(await validator.validate(answer.json())).toEqual({ valid: true });
  expect(validator.version).toBe('3.1');
});

test('operations are in small declared groups, with keys first', async () => {
  const { tags } = (await gateway.request('/openapi.json')).json<{ tags: { name: string }[] }>();
  const operations = Object.values(documented.paths).flatMap((item) => Object.values(item));
  const groups = Map.groupBy(operations, (operation) => operation.tags.join());
  expect(tags[0]?.name).toBe('Keys');
  expect([...groups.keys()].sort()).toEqual(tags.map(({ name }) => name).sort());
  for (const group of groups.values()) expect(group.length).toBeLessThanOrEqual(12);
});

/** Not in the document: pages, files that describe the API, and the path of WebSockets. */
const PAGES =
  /^GET \/(console\/.*|docs(\/.*)?|graphql|openapi.json|postman.json|kvstore.protoset|api\/v1\/watch)?$|^POST \/graphql$/;

/** The routes of all controllers that a gateway passes to Nest. */
function servedRoutes(module: DynamicModule): readonly string[] {
  const inner = (module.imports ?? []).flatMap((each) => servedRoutes(each as DynamicModule));
  const own = (module.controllers ?? []).flatMap((controller: Type) => {
    const base = textOf(Reflect.getMetadata('path', controller));
    const { prototype } = controller as { readonly prototype: object };
    return Object.getOwnPropertyNames(prototype).flatMap((name) => {
      const handler = Object.getOwnPropertyDescriptor(prototype, name)?.value as object;
      const method = Reflect.getMetadata('method', handler) as RequestMethod | undefined;
      if (method === undefined) return [];
      const parts = [base, textOf(Reflect.getMetadata('path', handler))].join('/').split('/');
      const path = `/${parts.filter(Boolean).join('/')}`;
      const rest = /\/(locks|series)\//.test(path)
        ? '{name}'
        : path.includes('/watch/')
          ? '{prefix}'
          : '{key}';
      return [`${RequestMethod[method]} ${path.replace('*', rest).replaceAll(/:(\w+)/g, '{$1}')}`];
    });
  });
  return [...inner, ...own].filter((route) => !PAGES.test(route));
}

const textOf = (path: unknown): string => (typeof path === 'string' ? path : '');

test('the served routes and the documented routes are the same', () => {
  const served = servedRoutes(gateway.gateway.routes);
  expect(served).toContain('PATCH /api/v1/keys/{key}');
  // Every GET route also serves HEAD. The document lists HEAD only where it is useful.
  const routes = routesOf(documented).filter((route) => !route.startsWith('HEAD '));
  expect([...routes].sort()).toEqual([...served].sort());
});

test('each response has one media type, so a client that accepts what the document names gets that', async () => {
  for (const route of routesOf(documented)) {
    for (const { content = {} } of Object.values(documented.operation(route).responses)) {
      expect([route, Object.keys(content as object).slice(1)]).toEqual([route, []]);
    }
  }
  await gateway.put('/api/v1/keys/accepted', 'the value');
  const { content } = documented.operation('GET /api/v1/keys/{key}').responses['200'] ?? {};
  const headers = { accept: Object.keys(content as object).join() };
  expect((await gateway.request('/api/v1/keys/accepted', { headers })).text).toBe('the value');
});

test('a parameter that may be repeated is an array', () => {
  const { parameters } = documented.operation('GET /api/v1/indexes/{name}');
  expect(parameters?.find(({ name }) => name === 'eq')).toMatchObject({
    schema: { type: 'array' },
  });
});

test.each([
  ['keys', 'SetTtl'],
  ['patch', 'Patch'],
])('PATCH /api/v1/%s is the operation %s, and names the type that it takes', async (path, id) => {
  expect(documented.operation(`PATCH /api/v1/${path}/{key}`).operationId).toBe(id);
  const init = {
    method: 'PATCH',
    headers: { 'content-type': 'application/json-patch+json' },
    body: '[]',
  };
  const { status, headers } = await gateway.request(`/api/v1/${path}/a`, init);
  expect([status, headers['accept-patch']]).toEqual([400, 'application/merge-patch+json']);
});

test('an answer that contradicts the document is detected', async () => {
  const route = 'GET /api/v1/namespaces';
  const answer = await gateway.request('/api/v1/namespaces');
  documented.expectAnswer(route, answer);
  const others = [
    { status: 202 },
    { text: '{"namespaces":[{"name":"a"}],"revision":1}' },
    { headers: { ...answer.headers, 'content-type': 'text/plain' } },
  ];
  for (const other of others) {
    expect(() => documented.expectAnswer(route, { ...answer, ...other })).toThrow(route);
  }
});

test('each example answers as the document says', async () => {
  const workLimit = { bytes: 2 ** 24, isAutomatic: true };
  const withMemory = { workLimit, memory: { limitBytes: 2 ** 28 } } as StorageStatus;
  const member = { role: 'voter', change: undefined, priority: 1, matchIndex: 3, healthy: true };
  gateway.client.memberList = {
    ...gateway.client.memberList,
    members: [{ ...member, role: 'voter', node: 'node-1' as NodeId }],
  };
  // Examples use the results of methods that are declared before them.
  const placeOf = (route: string): number =>
    (operationNames as readonly string[]).indexOf(documented.operation(route).operationId);
  const routes = routesOf(documented)
    // A watch never ends.
    .filter((route) => !route.includes('/watch/'))
    // This route needs a second store.
    .filter((route) => !route.endsWith('/mirror/follow'))
    .filter((route) => route !== 'PUT /api/v1/admin/active/{namespace}')
    .toSorted((a, b) => placeOf(a) - placeOf(b));
  await gateway.put('/api/v1/keys/greeting');
  await gateway.put('/api/v1/keys/profile', '{}');
  let lease = '4096';
  for (const route of routes) {
    const storage = route.endsWith('/work-limit') ? withMemory : undefined;
    gateway.client.nodes = [{ node: 'node-1', consensus: undefined, storage }];
    const examples = documented.examplesOf(route);
    expect([route, examples.length]).not.toEqual([route, 0]);
    for (const { target, ...request } of examples) {
      const body = 'body' in request && { body: String(request.body).replace('4096', lease) };
      const send = () => gateway.request(target.replace('4096', lease), { ...request, ...body });
      let answer = await send();
      // On a busy machine, the worker that validates schemas may start after the deadline of a request.
      while (answer.status === 504) answer = await send();
      if (route === 'POST /api/v1/leases') lease = String(answer.json()['lease']);
      if (answer.status >= 300) throw new Error(`${route}: ${answer.status} ${answer.text}`);
      documented.expectAnswer(route, answer);
    }
  }
});

test('the Postman collection changes no setting by itself, and has no password', async () => {
  const { item, variable } = (await gateway.request('/postman.json')).json<{
    item: {
      item: { request: { method: string; url: { raw: string }; body?: { raw: string } } }[];
    }[];
    variable: { key: string }[];
  }>();
  const writes = item
    .flatMap((folder) => folder.item.map(({ request }) => request))
    .filter(({ method, url }) => method !== 'GET' && url.raw.includes('/admin/'));
  expect(new Set(writes.map(({ url }) => url.raw.split('/')[0]))).toEqual(
    new Set(['{{adminUrl}}']),
  );
  expect(variable.map(({ key }) => key)).toEqual(['baseUrl']);
  const passwords = writes.flatMap(({ body }) => body?.raw.match(/"password": ".*"/) ?? []);
  expect(new Set(passwords)).toEqual(new Set(['"password": ""']));
});
