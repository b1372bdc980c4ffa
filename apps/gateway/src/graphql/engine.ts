/**
 * The schema with its resolvers, as a separate Nest application without a port. Nest applications
 * accept plugins only before they serve, and this one is created with the first request.
 *
 * Subscriptions do not run here: Mercurius puts their events in a queue without a limit.
 */
import 'reflect-metadata';
import { Catch, Module, type ExceptionFilter } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { GraphQLModule } from '@nestjs/graphql';
import { MercuriusDriver, type MercuriusDriverConfig } from '@nestjs/mercurius';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { defaultFieldResolver, isObjectType, type GraphQLSchema } from 'graphql';
import type { MercuriusPlugin } from 'mercurius';
import { AnalyticsResolver } from './resolvers/analytics-resolver.ts';
import { fieldResolvers } from './resolvers/field-resolvers.ts';
import type { GraphqlContext } from './graphql-context.ts';
import { listInTurns } from './resolvers/list-in-turns.ts';
import { replyField } from './messages.ts';
import { GraphResolver } from './resolvers/graph-resolver.ts';
import { LeaseResolver } from './resolvers/lease-resolver.ts';
import { MutationResolver } from './resolvers/mutation-resolver.ts';
import { QueryResolver } from './resolvers/query-resolver.ts';
import { SchemaResolver } from './resolvers/schema-resolver.ts';
import { scalars } from './resolvers/scalars.ts';
import { SeriesResolver } from './resolvers/series-resolver.ts';
import { SCHEMA } from './schema/index.ts';
import type { SubscriptionContext } from './subscriptions/subscription-context.ts';
import type { ToldChange } from './subscriptions/watch-changes.ts';

/** Number of documents whose validation is remembered. The largest ones may need some MB each. */
const CACHE_SIZE = 32;

/** Passes errors on to GraphQL, which knows their path. Nest would log each of them. */
@Catch()
class ErrorsAsValues implements ExceptionFilter {
  catch(error: unknown): unknown {
    return error;
  }
}

const options: MercuriusDriverConfig = {
  driver: MercuriusDriver,
  typeDefs: SCHEMA,
  resolvers: { ...scalars, ...fieldResolvers },
  transformSchema: withMessageFields,
  routes: false,
  cache: CACHE_SIZE,
  errorFormatter: ({ data, errors }) => ({
    statusCode: 200,
    response: { data: data ?? null, errors: errors as never },
  }),
};

@Module({
  imports: [GraphQLModule.forRoot(options)],
  providers: [
    QueryResolver,
    AnalyticsResolver,
    MutationResolver,
    LeaseResolver,
    SchemaResolver,
    GraphResolver,
    SeriesResolver,
  ],
})
class EngineModule {}

export interface Execution {
  readonly data?: unknown;
  readonly errors?: readonly unknown[];
}

export class Engine {
  readonly #app: NestFastifyApplication;
  readonly #graphql: MercuriusPlugin;

  private constructor(app: NestFastifyApplication, graphql: MercuriusPlugin) {
    this.#app = app;
    this.#graphql = graphql;
  }

  static async start(): Promise<Engine> {
    const adapter = new FastifyAdapter({ skipMiddie: true, multipart: false });
    const app = await NestFactory.create<NestFastifyApplication>(EngineModule, adapter, {
      logger: false,
      bodyParser: false,
      abortOnError: false,
    });
    app.useGlobalFilters(new ErrorsAsValues());
    await app.init();
    const fastify = adapter.getInstance();
    await fastify.ready();
    return new Engine(app, fastify.graphql);
  }

  get schema(): GraphQLSchema {
    return this.#graphql.schema;
  }

  /** Throws if the document or the variables are invalid. Nothing has run then. */
  run(
    document: string,
    context: GraphqlContext,
    variables: Readonly<Record<string, unknown>>,
    operationName: string | undefined,
  ): Promise<Execution> {
    return this.#graphql(document, context, variables, operationName);
  }

  async close(): Promise<void> {
    await this.#app.close();
  }
}

/** Fields without their own resolver are those of a message. */
function withMessageFields(schema: GraphQLSchema): GraphQLSchema {
  for (const type of Object.values(schema.getTypeMap())) {
    if (!isObjectType(type) || type.name.startsWith('__')) continue;
    for (const field of Object.values(type.getFields())) {
      if (field.resolve !== undefined && field.resolve !== defaultFieldResolver) continue;
      field.resolve = (source: unknown) => listInTurns(replyField(source, field.name));
    }
  }
  const { watch } = schema.getSubscriptionType()?.getFields() ?? {};
  if (watch === undefined) throw new Error('the schema has no subscription');
  watch.subscribe = (
    _root,
    args: Readonly<Record<string, unknown>>,
    context: SubscriptionContext,
  ) => context.watch(args);
  watch.resolve = (change: ToldChange, _args, context: SubscriptionContext) => {
    context.beginAnswer();
    return change;
  };
  return schema;
}
