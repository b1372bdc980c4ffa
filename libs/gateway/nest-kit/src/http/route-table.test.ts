import { RouteTable } from './route-table.ts';

const routes = new RouteTable();
routes.add('GET', '/a');
routes.add(['PUT', 'GET'], '/keys/*');
routes.add('POST', '/leases/:lease/renewal');
routes.add('GET', '/leases/:lease');

test.each([
  ['/a', ['GET']],
  ['/a/', []],
  ['/keys/', ['GET', 'PUT']],
  ['/keys/x/y', ['GET', 'PUT']],
  ['/keys', []],
  ['/leases/7/renewal', ['POST']],
  ['/leases/7', ['GET']],
  ['/leases/', []],
  ['/leases/7/8/renewal', []],
  ['/', []],
])('%s has the methods %p', (path, methods) => {
  expect(routes.methodsOf(path)).toEqual(methods);
});
