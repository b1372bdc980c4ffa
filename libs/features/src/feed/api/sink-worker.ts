/**
 * Gives handlers access to the sink delivery worker. This file imports only types, so the delivery
 * code is not loaded when it is disabled.
 */
import type { FeatureWorker, OperationContext, WorkerHost } from '@kvstore/service';

interface Dispatcher {
  stop(): Promise<void>;
}

/** The names in this gateway's option `sinks.destinations`. */
export function destinationsOf({ featureState }: OperationContext): readonly string[] {
  return featureState.find(SinkWorker)?.destinations ?? [];
}

export class SinkWorker implements FeatureWorker {
  readonly destinations: readonly string[];
  readonly #startDispatcher: (host: WorkerHost) => Dispatcher | undefined;
  #dispatcher: Dispatcher | undefined;

  constructor(
    destinations: readonly string[],
    startDispatcher: (host: WorkerHost) => Dispatcher | undefined,
  ) {
    this.destinations = destinations;
    this.#startDispatcher = startDispatcher;
  }

  start(host: WorkerHost): void {
    this.#dispatcher = this.#startDispatcher(host);
  }

  async stop(): Promise<void> {
    await this.#dispatcher?.stop();
  }
}
