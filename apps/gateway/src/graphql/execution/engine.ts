/**
 * Builds the schema and its resolvers in a separate Nest application context, which is created on
 * the first request to `/graphql`.
 */
import 'reflect-metadata';
import { type INestApplicationContext, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
  AbstractGraphQLDriver,
  type GqlModuleOptions,
  GraphQLModule,
  GraphQLSchemaHost,
} from '@nestjs/graphql';
import { defaultFieldResolver, isObjectType, type GraphQLSchema } from 'graphql';
import { fieldResolvers } from '../resolvers/field-resolvers.ts';
import { replyField } from '../messages.ts';
import { scalars } from '../resolvers/scalars.ts';
import { RESOLVERS } from '../resolvers.ts';
import { SCHEMA } from '../schema.ts';
import { bindDirectly } from './direct-resolvers.ts';

/** A driver that starts no routes: `GraphqlEdge` serves the schema, and `execute.ts` runs it. */
class SchemaDriver extends AbstractGraphQLDriver {
  async start(): Promise<void> {}
  async stop(): Promise<void> {}
}

const options: GqlModuleOptions = {
  driver: SchemaDriver,
  typeDefs: SCHEMA,
  resolvers: { ...scalars, ...fieldResolvers },
  transformSchema: withMessageFields,
};

@Module({
  imports: [GraphQLModule.forRoot(options)],
  providers: RESOLVERS,
})
class EngineModule {}

export class Engine {
  readonly schema: GraphQLSchema;
  readonly #app: INestApplicationContext;

  private constructor(app: INestApplicationContext) {
    this.#app = app;
    this.schema = app.get(GraphQLSchemaHost).schema;
    for (const each of RESOLVERS) bindDirectly(this.schema, each, app.get<object>(each));
  }

  static async start(): Promise<Engine> {
    const app = await NestFactory.createApplicationContext(EngineModule, {
      logger: false,
      abortOnError: false,
    });
    return new Engine(app);
  }

  async close(): Promise<void> {
    await this.#app.close();
  }
}

/**
 * Adds a resolver to each field that has none. The resolver reads the matching field of the reply
 * message.
 */
function withMessageFields(schema: GraphQLSchema): GraphQLSchema {
  for (const type of Object.values(schema.getTypeMap())) {
    if (!isObjectType(type) || type.name.startsWith('__')) continue;
    for (const field of Object.values(type.getFields())) {
      if (field.resolve !== undefined && field.resolve !== defaultFieldResolver) continue;
      field.resolve = replyField(field.name);
    }
  }
  return schema;
}
