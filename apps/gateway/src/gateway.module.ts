/** The HTTP routes and the control plane of a gateway, as a Nest module over the `Service`. */
import { type DynamicModule, Module } from '@nestjs/common';
import { HealthModule, Self } from '@kvstore/nest-kit';
import type { HealthRegistry } from '@kvstore/process';
import { Service } from '@kvstore/service';
import { GatewayController } from './gateway.controller.ts';
import { GRAPHQL_OPTIONS, type GraphqlOptions } from './graphql/graphql-options.ts';
import { GraphqlController } from './graphql/graphql.controller.ts';
import { ProtoSetController } from './grpc/proto-set.controller.ts';
import { operationRoutes } from './http/json/operation-routes.ts';
import { KeyRoutes } from './http/keys/key-routes.ts';
import { KeysController } from './http/keys/keys.controller.ts';
import { OpenApiController } from './http/openapi/openapi.controller.ts';
import { StartController } from './http/pages/start.controller.ts';
import { WatchController } from './http/watch/watch.controller.ts';

export interface GatewayModuleOptions {
  /** Modules of the other services of the process. */
  readonly imports?: readonly DynamicModule[];
  readonly self: Self;
  readonly health: HealthRegistry;
  readonly graphql?: GraphqlOptions;
}

@Module({})
export class GatewayModule {
  static register(service: Service, options: GatewayModuleOptions): DynamicModule {
    return {
      module: GatewayModule,
      imports: [...(options.imports ?? []), HealthModule.register(options.health)],
      controllers: [
        GatewayController,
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
        { provide: KeyRoutes, useValue: new KeyRoutes(service.calls) },
        { provide: GRAPHQL_OPTIONS, useValue: options.graphql ?? {} },
        { provide: Self, useValue: options.self },
      ],
    };
  }
}
