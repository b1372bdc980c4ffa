/** The HTTP routes of a gateway, as a Nest module over the handlers that the hot routes use too. */
import { type DynamicModule, Module } from '@nestjs/common';
import { HealthModule } from '@kvstore/nest-kit';
import type { HealthRegistry } from '@kvstore/process';
import { Service } from '@kvstore/service';
import { GraphqlLoader } from './graphql/graphql-loader.ts';
import { GraphqlController } from './graphql/graphql.controller.ts';
import { ProtoSetController } from './grpc/proto-set.controller.ts';
import { operationRoutes } from './http/json/operation-routes.ts';
import { KeyRoutes } from './http/keys/key-routes.ts';
import { KeysController } from './http/keys/keys.controller.ts';
import { OpenApiController } from './http/openapi/openapi.controller.ts';
import { StartController } from './http/pages/start.controller.ts';
import { WatchController } from './http/watch/watch.controller.ts';

export interface RouteParts {
  readonly service: Service;
  readonly health: HealthRegistry;
  readonly keyRoutes: KeyRoutes;
  readonly graphql: GraphqlLoader;
}

@Module({})
export class RoutesModule {
  static register({ service, health, keyRoutes, graphql }: RouteParts): DynamicModule {
    return {
      module: RoutesModule,
      imports: [HealthModule.register(health)],
      controllers: [
        GraphqlController,
        KeysController,
        OpenApiController,
        ProtoSetController,
        StartController,
        WatchController,
        operationRoutes(service.calls),
      ],
      providers: [
        { provide: Service, useValue: service },
        { provide: KeyRoutes, useValue: keyRoutes },
        { provide: GraphqlLoader, useValue: graphql },
      ],
    };
  }
}
