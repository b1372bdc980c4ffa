import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import { eventually } from '@kvstore/testing';
import { readAuthorities } from '@kvstore/tls';
import { Authority as Openssl, withOpenssl } from '../../../../../test/support/certificates.ts';
import { ResumingClient } from '../../../../../test/support/resuming-client.ts';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import type { NatsTls } from '../nats/nats-tls.ts';
import { LinkedProcesses, subjectOf, untilLinked } from './links.test-support.ts';

const folder = directoryForAllTests();
const own = Authority.open(join(folder.path, 'own'), 'own');
const foreign = Authority.open(join(folder.path, 'foreign'), 'foreign');
let processes: LinkedProcesses;
beforeEach(() => {
  processes = new LinkedProcesses();
});
afterEach(() => processes.close());

/**
 * Certificates like those that a cluster gives a consensus process: client certificates without a
 * host name.
 */
const shownBy = (authority: Authority, trusted = authority): NatsTls => ({
  ca: trusted.cert,
  own: authority.issue({ name: 'consensus-1', hosts: [] }),
});

test('with the certificates of the cluster links speak TLS', async () => {
  const [shownByA, shownByB] = [shownBy(own), shownBy(own)];
  const a = await processes.start('a', { tls: () => shownByA });
  const b = await processes.start('b', { tls: () => shownByB });
  await untilLinked(a.bus, 'b');
  a.bus.publish(subjectOf('b'), Buffer.alloc(100_000, 'a'));
  await eventually('it arrives', () => b.texts.at(-1)?.length === 100_000);
  expect(b.bus.counters.received).toBe(1);
});

withOpenssl('both sides of a link can trust an intermediate authority alone', async () => {
  const team = new Openssl(folder.path, 'team', { authority: new Openssl(folder.path, 'root') });
  const { cert, key } = team.issue('member', { name: 'consensus-1', use: 'clientAuth' });
  const ca = await readAuthorities({ option: 'ca_file', path: team.caFile });
  const shown = { ca, own: { cert: String(cert), key: String(key) } };
  const a = await processes.start('a', { tls: () => shown });
  const b = await processes.start('b', { tls: () => shown });
  await untilLinked(a.bus, 'b');
  expect(b.refusals).toEqual([]);
});

test('replaced certificates are used for the next link', async () => {
  let shown = shownBy(foreign, own);
  const [b, trusting] = [await processes.start('b', { tls: () => shown }), shownBy(own)];
  const a = await processes.start('a', { tls: () => trusting });
  a.bus.publish(subjectOf('b'), Buffer.from('over the bus'));
  await eventually('it is refused', () => a.events.length > 0);
  expect(a.events).toMatchObject([{ kind: 'failed', why: 'certificate' }]);
  shown = shownBy(own);
  await untilLinked(a.bus, 'b');
  expect(b.texts[0]).toBe('over the bus');
});

test('a process with the secret and a certificate of another authority, or none, gets no link', async () => {
  const shown = shownBy(own);
  const b = await processes.start('b', { tls: () => shown });
  const stranger = shownBy(foreign, own);
  const others = [
    await processes.start('c', { tls: () => stranger }),
    await processes.start('d', { tls: () => ({ ca: own.cert, own: undefined }) }),
    await processes.start('e'),
  ];
  for (const { bus, events } of others) {
    bus.publish(subjectOf('b'), Buffer.from('over the bus'));
    await eventually('it is told', () => events.length > 0);
    expect(events).toMatchObject([{ kind: 'failed' }]);
  }
  expect(b.refusals.map(({ why }) => why)).toEqual(['certificate', 'certificate', 'certificate']);
  expect(b.listener.incomingLinkCount).toBe(0);
});

test('a peer cannot skip the check of its certificate by resuming a session', async () => {
  const shown = shownBy(own);
  const b = await processes.start('b', { tls: () => shown });
  const options = { port: b.listener.port, rejectUnauthorized: false };
  const [without, valid] = [options, { ...options, ...shown.own }].map(
    (each) => new ResumingClient(each),
  ) as [ResumingClient, ResumingClient];
  const notALink = 'x'.repeat(1_000);
  for (let i = 0; i < 3; i++) await without.exchange(notALink);
  await eventually('all are refused', () => b.refusals.length === 3);
  expect(b.refusals.map(({ why }) => why)).toEqual(['certificate', 'certificate', 'certificate']);
  for (let i = 0; i < 2; i++) await valid.exchange(notALink);
  expect(valid).toMatchObject({ offered: 1, resumed: 0 });
});

test('a process without TLS cannot link to one with TLS', async () => {
  await processes.start('b');
  const shown = shownBy(own);
  const a = await processes.start('a', { tls: () => shown });
  a.bus.publish(subjectOf('b'), Buffer.from('over the bus'));
  await eventually('it is told', () => a.events.length > 0);
  expect(a.events).toMatchObject([{ kind: 'failed', why: 'unreachable' }]);
});
