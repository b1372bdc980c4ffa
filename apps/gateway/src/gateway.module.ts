/**
 * The gateway service: its cluster client, its protocols, its monitors and its control plane. A
 * layout lists this module, and starts it through `GatewayService`. If a node has several gateway
 * threads, each has the module.
 */
import { FrameCodec, SenderRole } from '@kvstore/contract';
import type { FeatureConfig } from '@kvstore/features/options';
import { Self, type ServiceModule } from '@kvstore/nest-kit';
import type { ServiceStart } from '@kvstore/process';
import { Module } from '@nestjs/common';
import { GatewayController } from './gateway.controller.ts';
import { GatewayService } from './gateway-service.ts';
import { type GatewayHost, openGateway } from './open-gateway.ts';

@Module({})
export class GatewayModule {
  /** Throws `StartError`. */
  static async register(
    start: ServiceStart<FeatureConfig>,
    host: GatewayHost,
  ): Promise<ServiceModule> {
    const { cluster, group, gateway: name, incarnation, secret } = host.cluster;
    const role = SenderRole.gateway;
    const frames = new FrameCodec({ cluster, group, secret, sender: { role, name, incarnation } });
    const opened = await openGateway(start, host);
    return {
      module: GatewayModule,
      services: { [role]: { name, frames } },
      http: opened.gateway.http,
      imports: [opened.gateway.routes],
      controllers: [GatewayController],
      providers: [
        { provide: Self, useValue: new Self(role, name) },
        {
          provide: GatewayService,
          inject: [Self],
          useFactory: (self: Self) =>
            new GatewayService(start, { ...host, ...opened, self, controlFrames: frames }),
        },
      ],
    };
  }
}
