/**
 * The public operations over HTTP with JSON: one route of a Nest controller for each declared
 * route. There are two exceptions: `KeyRoutes` serves Put, Get and Delete, because their bodies are
 * raw values, and SetTtl shares the route of Patch.
 */
import type { Calls, DeclaredName, Endpoint } from '@kvstore/service';
import { Controller, Delete, Get, Patch, Post, Put, Req, Res, type Type } from '@nestjs/common';
import { operationNames, operationOf, type Route } from '@kvstore/api';
import type { HttpReply, HttpRequest } from '@kvstore/nest-kit';
import { HttpCall } from '../http-call.ts';
import { declaredRoute } from './declared-route.ts';
import { listRoute } from './list-route.ts';
import { hasPatch } from './patch-body.ts';

const METHODS = { GET: Get, PUT: Put, POST: Post, DELETE: Delete, PATCH: Patch } as const;

export function operationRoutes(calls: Calls): Type {
  @Controller()
  class Routes {}
  for (const name of operationNames) {
    if (name === 'Put' || name === 'Get' || name === 'Delete') continue;
    // `SetTtl` has the same HTTP method and path as `Patch`, so `endpointOf` serves both from one
    // route.
    if (name === 'SetTtl') continue;
    for (const [i, route] of operationOf(name).routes.entries()) {
      const serve = endpointOf(calls, name, route);
      const handler = (request: HttpRequest, reply: HttpReply) =>
        serve(new HttpCall(request, reply));
      const { prototype } = Routes;
      const methodName = `${name}${i}`;
      // Add the handler as a controller method, and apply Nest's decorators to it by hand. The
      // result equals `@Get(path) method(@Req() request, @Res() reply)`, or the same for another
      // HTTP method.
      Object.defineProperty(prototype, methodName, { value: handler });
      const routeDecorator = METHODS[route.method](routerPath(route.path));
      routeDecorator(prototype, methodName, { value: handler });
      Req()(prototype, methodName, 0);
      Res()(prototype, methodName, 1);
    }
  }
  return Routes;
}

function endpointOf(
  calls: Calls,
  name: DeclaredName | 'List' | 'Transaction',
  route: Route,
): Endpoint<HttpCall> {
  if (name === 'List') return listRoute(calls, route);
  const serve = declaredRoute(calls, name, route);
  if (name !== 'Patch') return serve;
  const setTtlRoute = operationOf('SetTtl').routes.find(({ path }) => path === route.path);
  if (setTtlRoute === undefined) return serve;
  const setTtl = declaredRoute(calls, 'SetTtl', setTtlRoute);
  // A PATCH request that carries a patch changes the value. Without a patch, it changes only the
  // time to live.
  return (call) => (hasPatch(call) ? serve(call) : setTtl(call));
}

/** Converts `{node}` to `:node` and `{key=**}` to `*` for the router. */
function routerPath(path: string): string {
  return path.replace(/\{\w+=\*\*\}$/, '*').replaceAll(/\{(\w+)\}/g, ':$1');
}
