/**
 * One lane (bus connection) of the main thread, shared by the gateway threads. Each subject is
 * subscribed to only once, so the consensus thread sends one copy of a message instead of one per
 * gateway thread.
 */
import type { Bus, BusMessage, BusSubscription } from '@kvstore/contract';

/** Returns a predicate that says, by thread index, whether a thread receives this message. */
export type Recipients = (message: BusMessage) => (index: number) => boolean;

interface Subscriber {
  readonly index: number;
  readonly handler: (message: BusMessage) => void;
}

export class ThreadLane {
  readonly #bus: Bus;
  readonly #recipients: Recipients;
  /** Gateways subscribe to a few fixed subjects, so entries are never removed. */
  readonly #subscribers = new Map<string, Set<Subscriber>>();

  constructor(bus: Bus, recipients: Recipients) {
    this.#bus = bus;
    this.#recipients = recipients;
  }

  /** Returns the bus for one thread. If given, `request` overrides the lane's `request` method. */
  busOf(index: number, request?: Bus['request']): Bus {
    const bus = this.#bus;
    return {
      get status() {
        return bus.status;
      },
      publish: (subject, payload) => bus.publish(subject, payload),
      request: request ?? bus.request.bind(bus),
      subscribe: (subject, handler) => this.#subscribe(subject, { index, handler }),
      reconnect: () => bus.reconnect(),
      probe: () => bus.probe(),
      close: () => Promise.resolve(),
    };
  }

  #subscribe(subject: string, subscriber: Subscriber): BusSubscription {
    const subscribers = this.#subscribers.get(subject) ?? this.#listen(subject);
    subscribers.add(subscriber);
    return { unsubscribe: () => void subscribers.delete(subscriber) };
  }

  #listen(subject: string): Set<Subscriber> {
    const subscribers = new Set<Subscriber>();
    this.#subscribers.set(subject, subscribers);
    this.#bus.subscribe(subject, (message) => {
      const isRecipient = this.#recipients(message);
      for (const { index, handler } of subscribers) if (isRecipient(index)) handler(message);
    });
    return subscribers;
  }
}
