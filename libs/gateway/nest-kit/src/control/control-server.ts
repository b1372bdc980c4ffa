/**
 * Serves control-plane requests on this process's `Bus` subjects. They use the same frames as all
 * other traffic, and a frame that fails authentication never reaches a handler. If a handler
 * returns undefined, no reply is sent.
 *
 * This file does not import Nest: `ControlTransport` connects it to Nest's message patterns.
 */
import {
  type Bus,
  type BusMessage,
  type BusSubscription,
  type ControlOperation,
  decodeControl,
  encodeControl,
  type FrameCodec,
  FrameKind,
  type SenderRole,
  type Subjects,
} from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { assert, crashIfInvariant, term } from '@kvstore/std';

export interface ControlServerOptions {
  readonly bus: Bus;
  readonly subjects: Subjects;
  /** One service per role of this process, with the name that it uses in that role. */
  readonly services: Readonly<Partial<Record<SenderRole, ControlService>>>;
  readonly log: EventLog;
}

export interface ControlService {
  readonly name: string;
  readonly frames: FrameCodec;
}

/** Requests are trusted to have the operation's type, because their sender belongs to the cluster. */
type Handler = (request: never) => unknown;

export class ControlServer {
  readonly #options: ControlServerOptions;
  readonly #subscriptions: BusSubscription[] = [];

  constructor(options: ControlServerOptions) {
    this.#options = options;
  }

  serve(role: SenderRole, operation: ControlOperation, handler: Handler): void {
    const { bus, subjects, services, log } = this.#options;
    const service = services[role];
    assert(service !== undefined, `this process does not play the role ${role}`);
    const subject = subjects.control(role, service.name, operation);
    this.#subscriptions.push(
      bus.subscribe(subject, (message) => {
        answer(message, service.frames, handler).catch((err: unknown) => {
          crashIfInvariant(err);
          log.event('error', 'control request failed', { operation: `${role}.${operation}`, err });
        });
      }),
    );
  }

  close(): void {
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }
}

async function answer(message: BusMessage, frames: FrameCodec, handler: Handler): Promise<void> {
  const request = frames.receive(message.payload, FrameKind.controlRequest, decodeControl)?.body;
  if (request === undefined) return;
  const reply: unknown = await handler(request as never);
  if (reply === undefined) return;
  // Every frame has a field for a Raft term. Control replies need none, and send 0.
  message.respond(frames.seal(FrameKind.controlReply, term(0), encodeControl(reply)));
}
