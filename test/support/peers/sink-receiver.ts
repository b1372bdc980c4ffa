/** Receivers that the sinks of tests deliver to. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import { freePort } from '@kvstore/testing';

export interface Receiver {
  /** The receiver's entry in `sinks.destinations`, without the name. */
  readonly destination: Readonly<Record<string, unknown>>;
  /** Kills the receiver, which keeps the events that it has acknowledged. */
  kill(): Promise<void>;
  restart(): Promise<void>;
  /** The envelopes as JSON, including duplicates. The events of each key are in order of arrival. */
  received(): Promise<readonly string[]>;
  close(): Promise<void>;
}

/**
 * A webhook server that writes a line for each batch. The line feed comes first, because a kill may
 * cut a line.
 */
const WEBHOOK = String.raw`
const { appendFileSync, readFileSync } = require('node:fs');
const [port, file, cert, key] = process.argv.slice(1);
require('node:https')
  .createServer({ cert: readFileSync(cert), key: readFileSync(key) }, async (request, answer) => {
    const body = await require('node:stream/consumers').text(request).catch(() => undefined);
    if (body !== undefined) appendFileSync(file, '\n' + body + ';');
    answer.end();
  })
  .listen(Number(port), '127.0.0.1', () => console.log('listening'));`;

/** A process that serves HTTPS. */
export async function webhookReceiver(folder: string): Promise<Receiver> {
  const [port, file] = [await freePort(), join(folder, 'received')];
  const authority = Authority.open(join(folder, 'receiver-tls'), 'receiver');
  const { certFile, keyFile } = authority.ensureCertificate('hook', {
    name: 'hook',
    hosts: ['127.0.0.1'],
  });
  writeFileSync(file, '');
  let child: ChildProcess;
  const restart = async (): Promise<void> => {
    const words = ['--input-type=commonjs', '-e', WEBHOOK, String(port), file, certFile, keyFile];
    child = spawn(process.execPath, words, { env: {}, stdio: ['ignore', 'pipe', 'inherit'] });
    await once(child.stdout!, 'data');
  };
  const kill = async (): Promise<void> => {
    if (child.kill('SIGKILL')) await once(child, 'exit');
  };
  await restart();
  return {
    destination: {
      type: 'webhook',
      url: `https://127.0.0.1:${port}/`,
      secret: `whsec_${randomBytes(32).toString('base64')}`,
      ca_file: join(folder, 'receiver-tls/ca.crt'),
    },
    kill,
    restart,
    close: kill,
    async received() {
      const lines = readFileSync(file, 'utf8').split('\n');
      const batches = lines.filter((line) => line.endsWith('];'));
      const events = batches.flatMap((line) => JSON.parse(line.slice(0, -1)) as object[]);
      return events.map((event) => JSON.stringify(event));
    },
  };
}
