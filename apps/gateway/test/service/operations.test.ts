import { operationNames, operationOf } from '@kvstore/api';

test('every method has a route and a path of its own', () => {
  const routes = operationNames.flatMap((name) =>
    operationOf(name).routes.map(
      ({ method, path, body }) =>
        // `Patch` and `SetTtl` are told apart by the body.
        `${method} ${path} ${method === 'PATCH' ? body : ''}`,
    ),
  );
  expect(routes.length).toBeGreaterThanOrEqual(operationNames.length);
  expect(new Set(routes).size).toBe(routes.length);
});
