/**
 * Serves `/graphql` as a hot route of `HttpApp`: a fast path that bypasses Nest's controller and
 * Fastify (ADR 12). The GraphiQL page and event streams are left to the controller.
 */
import { isFailure } from '@kvstore/contract';
import type { HotRoutes } from '@kvstore/nest-kit';
import type { Service } from '@kvstore/service';
import { acceptsEventStream, prefersEventStream, prefersHtmlToJson } from '../http/accept.ts';
import { HotExchange } from '../http/keys/key-exchange.ts';
import { answerProblem } from '../http/keys/key-replies.ts';
import type { GraphqlLoader } from './graphql-loader.ts';

export function withGraphqlRoute(
  otherRoutes: HotRoutes,
  { calls, audit }: Service,
  graphql: GraphqlLoader,
): HotRoutes {
  /**
   * Authenticates before running the document, as `refusalBeforeRoute` does for Nest's routes.
   * Otherwise introspection would need no credentials, because it never calls the store.
   */
  async function answer(exchange: HotExchange): Promise<void> {
    try {
      const authentication = calls.authenticate(exchange.credentials);
      const caller = authentication instanceof Promise ? await authentication : authentication;
      if (isFailure(caller)) {
        audit?.recordRefusal('graphql', exchange.method, exchange, caller);
        answerProblem(exchange, caller);
        return;
      }
      const edge = graphql.loadedEdge ?? (await graphql.loadEdge());
      await edge.answer(exchange, exchange.readValue());
    } catch (error) {
      const failure = calls.handleException(error, exchange.requestId);
      if (!exchange.hasBegun) answerProblem(exchange, failure);
    }
  }

  return {
    ...otherRoutes,
    // The fast path considers only paths that begin with their method's prefix. Widen the prefix of
    // GET and POST, so that it covers `/graphql` as well as the other routes. `serves` then
    // decides.
    methods: {
      ...otherRoutes.methods,
      GET: { body: false, prefix: '/' },
      POST: { body: true, prefix: '/' },
    },
    serves: (target, head) => {
      if (!isGraphql(target)) return otherRoutes.serves(target, head);
      const accept = head.field('accept');
      return !prefersHtmlToJson(accept) && !prefersEventStream(accept);
    },
    // A second check, once the body has arrived. `serves` has declined the requests that prefer an
    // event stream to JSON. A subscription gets an event stream even if it merely accepts one, so
    // it must go to the controller too.
    servesBody: (target, head, body) => {
      if (!isGraphql(target)) return true;
      const mayNeedStream = acceptsEventStream(head.field('accept')) && maySubscribe(target, body);
      return !mayNeedStream;
    },
    handler: (request) => {
      if (isGraphql(request.target)) calls.serve(answer, new HotExchange(request, '/graphql'));
      else otherRoutes.handler(request);
    },
  };
}

function isGraphql(target: string): boolean {
  return target === '/graphql' || target.startsWith('/graphql?');
}

/**
 * Guesses whether the request is a subscription. A persisted query may be one, because only its
 * hash is sent. A false match is harmless: the request takes the slower path through the
 * controller.
 */
function maySubscribe(target: string, body: Buffer): boolean {
  return ['subscription', 'persistedQuery'].some(
    (word) => target.includes(word) || body.includes(word),
  );
}
