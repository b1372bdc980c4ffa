/** The receiver of a sink fails while changes are delivered. */
import { NatsServer, needs } from '@kvstore/testing';
import {
  hasKcat,
  KafkaMock,
} from '../../../libs/features/src/sinks/worker/destinations/kafka-mock.test-support.ts';
import { webhookReceiver } from '../../support/peers/sink-receiver.ts';
import type { Fault, Target } from '../fault.ts';
import {
  clockFault,
  fileFaults,
  portOf,
  type Proxied,
  proxied,
  serverFaults,
} from '../inject/dependencies.ts';
import { libfaketime } from '../inject/faketime.ts';
import type { Need, Preparation } from '../site.ts';

/** Each server has an authority of its own. */
const webhook: Need<Proxied & { readonly caFile: string }> = async (preparation) => {
  const place = await proxied(preparation, async (folder) => {
    const receiver = await webhookReceiver(folder);
    const { destination } = receiver;
    return { destination, port: portOf(destination['url']), stop: () => receiver.close() };
  });
  const { destination } = place.server;
  configure(preparation, { ...destination, url: place.url.replace('http', 'https') });
  return { ...place, caFile: String(destination['ca_file']) };
};

/** Only the first server has JetStream. */
const jetstream: Need<Proxied> = async (preparation) => {
  let starts = 0;
  const place = await proxied(preparation, async () => {
    const server = await NatsServer.start({ jetstream: starts++ === 0 });
    return { port: server.port, stop: () => server.end() };
  });
  configure(preparation, { type: 'jetstream', url: place.url.replace('http', 'nats') });
  return place;
};

/** Only the first broker needs no login. */
const kafka: Need<Proxied> = async (preparation) => {
  needs(hasKcat, 'kcat');
  const topic = 'changes';
  let starts = 0;
  const place = await proxied(preparation, async () => {
    const mock = await KafkaMock.start(
      starts++ === 0 ? {} : { login: { user: 'other', password: 'other' } },
    );
    await mock.kcat('-L', '-t', topic);
    return { mock, port: mock.port, stop: () => mock.close() };
  });
  place.server.mock.advertisedPort = place.proxy.port;
  configure(preparation, { type: 'kafka', url: place.url.replace('http', 'kafka'), topic });
  return place;
};

function configure({ setVariables }: Preparation, destination: object): void {
  setVariables({
    KVSTORE_SINK_DESTINATIONS: JSON.stringify([{ ...destination, name: 'receiver' }]),
  });
}

/** The sink has to connect again while its file has the fault. */
function withReconnect(fault: Fault): Fault {
  return {
    ...fault,
    async inject(target) {
      const repair = await fault.inject?.(target);
      target.site.provided(webhook).proxy.cut();
      return repair;
    },
  };
}

const caFile = ({ site }: Target): string => site.provided(webhook).caFile;

export const receivers: readonly Fault[] = [
  ...Object.entries({ receiver: webhook, jetstream, kafka }).flatMap(([name, need]) => [
    ...serverFaults(name, [need, libfaketime]),
    clockFault(name, [need, libfaketime], 30),
  ]),
  ...fileFaults('sink-ca', [webhook, libfaketime], caFile).map(withReconnect),
  withReconnect(clockFault('receiver-certificate', [webhook, libfaketime], 400)),
];
