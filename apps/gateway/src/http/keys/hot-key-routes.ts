/**
 * The key routes as hot routes of `HttpApp`: the same handlers without Nest and Fastify. Requests
 * that Fastify's router would refuse fall through to Fastify.
 */
import type { HotRoutes } from '@kvstore/nest-kit';
import type { Calls } from '@kvstore/service';
import { HotExchange, KEY_FIELDS } from './key-exchange.ts';
import type { KeyRoutes } from './key-routes.ts';

export function hotKeyRoutes(routes: KeyRoutes, calls: Calls): HotRoutes {
  const get = routes.get.bind(routes);
  return {
    methods: {
      GET: { body: false },
      PUT: { body: true },
      HEAD: { body: false },
      DELETE: { body: false },
    },
    prefix: '/api/v1/keys/',
    fields: KEY_FIELDS,
    serves: isRoutable,
    handler: (request) => {
      const exchange = new HotExchange(request, '/api/v1/keys/*');
      if (request.method === 'PUT') calls.serve(routes.put, exchange);
      else if (request.method === 'DELETE') calls.serve(routes.delete, exchange);
      else calls.serve(get, exchange);
    },
  };
}

/** Whether Fastify's router would accept the path, which must be valid percent-encoded UTF-8. */
function isRoutable(target: string): boolean {
  if (!target.includes('%')) return true;
  const question = target.indexOf('?');
  try {
    decodeURIComponent(question === -1 ? target : target.slice(0, question));
    return true;
  } catch {
    return false;
  }
}
