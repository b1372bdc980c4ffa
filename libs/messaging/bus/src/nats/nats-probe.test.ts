import { eventually, NatsServer } from '@kvstore/testing';
import { NatsBus } from './nats-bus.ts';

afterEach(() => NatsServer.endAll());

test.each([
  { hadJetStream: true, fault: expect.stringContaining('has JetStream off') as unknown },
  { hadJetStream: false, fault: undefined },
])(
  'a server without JetStream is at fault if it had it before: $hadJetStream',
  async ({ hadJetStream, fault }) => {
    const first = await NatsServer.start({ jetstream: hadJetStream });
    const bus = await NatsBus.connect({
      servers: [first.url],
      name: 'test',
      inboxPrefix: 'inbox.test',
    });
    try {
      const [probe] = bus.createServerProbes('probe');
      await first.end();
      await eventually('the bus is disconnected', () => bus.status !== 'connected');
      await NatsServer.start({ port: first.port });
      await eventually('the bus is connected', () => bus.status === 'connected');
      expect(await probe?.findFault()).toEqual(fault);
    } finally {
      await bus.close();
    }
  },
);
