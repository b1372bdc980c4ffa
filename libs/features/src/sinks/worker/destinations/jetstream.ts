/** The `jetstream` destination: its configuration fields, and its connection to a NATS server. */
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { connectOnce } from '@kvstore/bus';
import { type Fields, TLS_FIELDS } from '@kvstore/config';
import { errorCode } from '@kvstore/lifecycle';
import { checkedDialOptions, reloadingTlsFiles } from '@kvstore/outbound';
import { hostPort, parseDuration } from '@kvstore/std';
import { type ConnectionOptions, credsAuthenticator, nanos } from 'nats';
import { type DestinationType, unreadableWarning } from './destination.ts';
import { inspectStream } from './jetstream-state.ts';
import { type Stream, StreamPublisher } from './jetstream-publisher.ts';
import { abortable, serversOf } from './servers.ts';

const DEFAULT_PORT = 4222;
const DIAL_MS = 3_000;

export const jetstream: DestinationType = {
  fields: [
    'url',
    'stream',
    'subject',
    'message_id',
    'replicas',
    'max_age',
    'user',
    'password',
    'token',
    'credentials_file',
    ...TLS_FIELDS,
  ],
  create(fields, log, siblings) {
    const { hasTls, displayAddress, isUnencrypted } = serversOf(fields, 'nats', DEFAULT_PORT);
    // `siblings` are the other `jetstream` destinations. A stream deduplicates by message id across
    // all its subjects, and an event has the same id at every destination. So if two destinations
    // share a stream, the second copy of an event would be dropped. To prevent that, their message
    // ids by default include a digest of the subject and body.
    const isShared = siblings.some((sibling) => sharesStream(fields, sibling));
    const messageId = fields.choice(
      'message_id',
      ['event', 'digest'],
      isShared ? 'digest' : 'event',
    );
    const configured = streamOf(fields);
    const streamAddress = `${configured.name} at ${displayAddress}`;
    const onUnreadable = unreadableWarning(log, streamAddress);
    const stream: Stream = { ...configured, messageId, onUnreadable };
    const readTls = reloadingTlsFiles((read) => fields.tlsFiles(hasTls, read), fields.origin, log);
    const options = {
      servers: serverUrls(fields),
      timeout: DIAL_MS,
      dial: checkedDialOptions({ isLoopbackOnly: false }),
      ...credentialsOf(fields),
      ...(hasTls && { tls: {}, readTls }),
    };
    return {
      displayAddress: streamAddress,
      isUnencrypted,
      async open(sink, signal) {
        // Set by `onSocket` during the dial, before `connecting` resolves.
        let socket: Socket;
        const onSocket = (dialed: Socket): void => void (socket = dialed);
        const connecting = connectOnce({ ...options, name: `kvstore sink ${sink}`, onSocket });
        try {
          return await abortable(
            connecting.then((nats) => StreamPublisher.open(nats, socket, stream)),
            signal,
          );
        } catch (error) {
          // Close the connection, even if it is established only after an abort.
          connecting.then((nats) => nats.close()).catch(() => undefined);
          throw error;
        }
      },
      async inspect(sink, signal) {
        const connecting = connectOnce({ ...options, name: `kvstore sink ${sink}` });
        try {
          return await abortable(
            connecting.then((nats) => inspectStream(nats, stream.name)),
            signal,
          );
        } finally {
          connecting.then((nats) => nats.close()).catch(() => undefined);
        }
      },
    };
  },
};

/** Whether two configured destinations publish to different subjects of one stream. */
function sharesStream(fields: Fields, sibling: Fields): boolean {
  const own = streamOf(fields);
  const other = streamOf(sibling);
  if (own.name !== other.name || own.subject === other.subject) return false;
  const servers = serverUrls(fields);
  return serverUrls(sibling).some((server) => servers.includes(server));
}

function serverUrls(fields: Fields): string[] {
  const { addresses } = serversOf(fields, 'nats', DEFAULT_PORT);
  return addresses.map(({ host, port }) => `nats://${hostPort(host, port)}`);
}

function streamOf(fields: Fields): Pick<Stream, 'name' | 'subject' | 'config'> {
  const name = fields.text('stream', 'KV_EVENTS');
  if (!/^[\w-]{1,64}$/.test(name)) fields.refuse('stream does not match [A-Za-z0-9_-]{1,64}');
  const subject = fields.text('subject', 'kvstore.events');
  if (!/^[\w-]+([.][\w-]+)*$/.test(subject)) {
    fields.refuse('subject must be dot-separated words, such as kvstore.events');
  }
  const replicas = fields.text('replicas', '1');
  if (!/^[1-5]$/.test(replicas)) fields.refuse('replicas must be a number from 1 to 5');
  const ageMs = parseDuration(fields.text('max_age', '7d'));
  if (!ageMs) fields.refuse('max_age must be a duration, such as 7d');
  const config = {
    subjects: [`${subject}.>`],
    num_replicas: Number(replicas),
    max_age: nanos(ageMs),
  };
  return { name, subject, config };
}

function credentialsOf(fields: Fields): Omit<ConnectionOptions, 'servers'> {
  const has = (field: string): boolean => fields.names.includes(field);
  const hasUser = has('user') || has('password');
  if ([hasUser, has('token'), has('credentials_file')].filter(Boolean).length > 1) {
    fields.refuse('only one of user, token and credentials_file can be set');
  }
  if (hasUser) return { user: fields.text('user'), pass: fields.text('password') };
  if (has('token')) return { token: fields.text('token') };
  if (!has('credentials_file')) return {};
  const path = fields.path('credentials_file');
  try {
    const authenticator = credsAuthenticator(readFileSync(path));
    // The authenticator parses the file lazily, so call it once to validate the file.
    // oxlint-disable-next-line typescript/no-floating-promises -- This one is synchronous.
    authenticator('');
    return { authenticator };
  } catch (error) {
    return fields.refuse(
      `credentials_file ${path} is not a NATS .creds file (${errorCode(error) ?? 'it has no JWT and seed'})`,
    );
  }
}
