/** A lost connection reports its cause after ten seconds. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import { eventually, NatsServer } from '@kvstore/testing';
import { temporaryDirectory } from '../../../../../test/support/temporary-directory.ts';
import { type BusEvent, NatsBus } from './nats-bus.ts';

const folder = temporaryDirectory();
afterAll(async () => {
  await NatsServer.endAll();
  folder.remove();
});

test('a process whose nats-server comes back with a certificate that it does not trust says so', async () => {
  const [own, foreign] = ['own', 'foreign'].map((name) =>
    Authority.open(join(folder.path, name), name),
  ) as [Authority, Authority];
  const subject = { name: 'nats-1', hosts: ['127.0.0.1'] };
  const { certFile, keyFile } = own.ensureCertificate('nats-1', subject);
  const config = `tls { cert_file: "${certFile}", key_file: "${keyFile}" }`;
  const server = await NatsServer.start({ config });
  const events: BusEvent[] = [];
  const bus = await NatsBus.connect({
    servers: [server.url],
    name: 'test',
    inboxPrefix: 'inbox.test',
    tls: () => ({ ca: own.cert, own: undefined }),
    onEvent: (event) => events.push(event),
  });
  const { cert, key } = foreign.issue(subject);
  writeFileSync(certFile, cert);
  writeFileSync(keyFile, key);
  await server.restart();
  const told = {
    kind: 'reconnecting',
    fault: expect.objectContaining({ code: 'SERVER_NOT_TRUSTED' }),
  };
  await eventually('it is told', () => events.some(({ kind }) => kind === 'reconnecting'), 30_000);
  expect(events).toContainEqual(expect.objectContaining(told));
  await bus.close();
});
