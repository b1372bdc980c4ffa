/** A Nest module that owns a service. Several of them can share one application and control plane. */
import { FrameCodec, type SenderRole } from '@kvstore/contract';
import type { NodeContext } from '@kvstore/process';
import type { DynamicModule } from '@nestjs/common';
import type { HttpApp } from '../http/http-app.ts';
import type { ControlServerOptions, ControlService } from './control-server.ts';

export interface ServiceModule extends DynamicModule {
  /** The identities under which the module's controllers answer on the control plane. */
  readonly services: ControlServerOptions['services'];
  /** The server of the module that serves HTTP, which also closes the application. */
  readonly http?: HttpApp;
}

export function controlServiceOf(context: NodeContext, role: SenderRole): ControlService {
  const { cluster, group, node: name, incarnation, secret } = context;
  const sender = { role, name, incarnation };
  return { name, frames: new FrameCodec({ cluster, group, secret, sender }) };
}
