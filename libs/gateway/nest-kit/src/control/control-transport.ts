/** The control plane for Nest: a `ControlServer` serves the message patterns `<role>.<operation>`. */
import { type CustomTransportStrategy, Server } from '@nestjs/microservices';
import { type Bus, ControlOperation, SenderRole } from '@kvstore/contract';
import { assert } from '@kvstore/std';
import { firstValueFrom, isObservable } from 'rxjs';
import { ControlServer, type ControlServerOptions } from './control-server.ts';

export class ControlTransport extends Server implements CustomTransportStrategy {
  readonly #bus: Bus;
  readonly #server: ControlServer;

  constructor(options: ControlServerOptions) {
    super();
    this.#bus = options.bus;
    this.#server = new ControlServer(options);
  }

  listen(callback: () => void): void {
    for (const [pattern, handler] of this.messageHandlers) {
      const { role, operation } = parsePattern(pattern);
      this.#server.serve(role, operation, async (request: unknown) => {
        const result: unknown = await handler(request);
        return isObservable(result) ? firstValueFrom(result) : result;
      });
    }
    callback();
  }

  close(): void {
    this.#server.close();
  }

  /**
   * Nest requires this method for transport events. It does nothing, because the bus reports its
   * own events.
   */
  on(): void {}

  unwrap<T>(): T {
    return this.#bus as T;
  }
}

/** The pattern of an operation, for `@MessagePattern`. */
export function controlPattern(role: SenderRole, operation: ControlOperation): string {
  return `${role}.${operation}`;
}

function parsePattern(pattern: string): {
  readonly role: SenderRole;
  readonly operation: ControlOperation;
} {
  const [head, tail] = pattern.split('.', 2);
  const role = Object.values(SenderRole).find((each) => each === head);
  const operation = Object.values(ControlOperation).find((each) => each === tail);
  assert(role !== undefined && operation !== undefined, `unknown control pattern ${pattern}`);
  return { role, operation };
}
