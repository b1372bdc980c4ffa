/**
 * No request takes a node down: every operation in every protocol, with the worst legal content,
 * under the features that multiply its work, against a node in 512 MiB. `trial.ts` lists the
 * checks. `SEED` repeats a run.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { operationNames, operationOf } from '@kvstore/api';
import { amount, eventually, forSeeds, IS_CI, TcpProxy } from '@kvstore/testing';
import { rows } from '../../apps/gateway/test/access/operations.ts';
import { CLI_MAIN } from '../support/command-line.ts';
import { webhookReceiver } from '../support/peers/sink-receiver.ts';
import { Clients, PROTOCOLS } from './clients.ts';
import { type Content, CONTENTS, PREFIX, times } from './contents.ts';
import { BURSTS } from './bursts.ts';
import { Scene } from './scene.ts';
import { Stage } from './stage.ts';
import { sampleOf } from './sample-requests.ts';
import { addIndexes } from './workload.ts';
import { entryOf, WORST } from './worst-requests.ts';

const LIMIT_MIB = 512;
const SEEDS = amount(1, 3, 1);
const TEST_MS = SEEDS * 900_000;
const CATCH_UP_MS = 300_000;

const stage = new Stage();
afterEach(() => stage.clear());

/** A node with a destination for a sink, and its standby. */
async function startPair() {
  const receiver = await webhookReceiver(stage.folder());
  stage.defer(() => receiver.close());
  const [toPrimary, toStandby] = [await TcpProxy.start(0), await TcpProxy.start(0)];
  stage.defer(() => TcpProxy.closeAll());
  const envOf = (peer: TcpProxy) => ({
    KVSTORE_MIRROR_PEER: `http://127.0.0.1:${peer.port}`,
    KVSTORE_SINK_DESTINATIONS: JSON.stringify([{ name: 'out', ...receiver.destination }]),
  });
  // CI runs no jobs.
  const backups = IS_CI ? {} : { KVSTORE_BACKUP_FOLDER: stage.folder() };
  const [primary, standby] = await Promise.all([
    stage.node(LIMIT_MIB, {
      dataDir: join(stage.folder(), 'primary'),
      env: { ...envOf(toStandby), ...backups },
    }),
    stage.node(LIMIT_MIB, { dataDir: join(stage.folder(), 'standby'), env: envOf(toPrimary) }),
  ]);
  toPrimary.redirect(Number(new URL(primary.rest).port));
  toStandby.redirect(Number(new URL(standby.rest).port));
  const mirror = new Clients(standby);
  stage.defer(() => mirror.close());
  await mirror.require('MirrorFollow', {});
  return { trial: stage.trial(primary, standby), mirror };
}

async function untilDelivered(primary: Clients, mirror: Clients): Promise<void> {
  const { revision } = await primary.require<{ revision: number }>('Put', {
    key: `${PREFIX}delivered`,
    value: '{}',
  });
  let states: readonly { readonly cursor?: number }[] = [];
  await eventually(
    () => `the sink and the mirror reach revision ${revision}: ${JSON.stringify(states)}`,
    async () => {
      states = [
        await primary.require('SinkGet', { name: 'all' }),
        await mirror.require('MirrorStatus', {}),
      ];
      return states.every(({ cursor = 0 }) => cursor >= revision);
    },
    CATCH_UP_MS,
  );
}

for (const [place, [title, content]] of Object.entries<Content>(CONTENTS).entries()) {
  if (IS_CI && content.isLeftOutOfCi) continue;
  test(
    `a capped node survives every operation on ${title}`,
    () => {
      let turn = place + Number(process.env['SEED'] ?? 1);
      return forSeeds(SEEDS, async (dice) => {
        const { trial, mirror } = await startPair();
        const scene = new Scene(trial, content, dice);
        await scene.fill();
        await trial.clients.require('SinkAdd', { name: 'all', destination: 'out', prefix: PREFIX });
        await scene.write(turn);
        await scene.read(amount(1, 4, 1));
        await scene.runJobs('job');
        await scene.remove(turn++);
        await scene.runJobs('restore');
        if (!IS_CI) await trial.deleteAll();
        await scene.expire(amount(1, Math.min(content.keys, 1_000), 1));
        await trial.step('sink and mirror', () => untilDelivered(trial.clients, mirror));
        await trial.killAndRestart();
        await trial.deleteAll();
        await stage.clear();
      });
    },
    TEST_MS,
  );
}

test(
  'a capped node answers all other operations, also with the longest texts and lists',
  async () => {
    const trial = stage.trial(await stage.node(LIMIT_MIB));
    for (const name of operationNames.filter((each) => !(each in WORST))) {
      const request = sampleOf(name);
      const inflated = Object.entries(request).map(([field, value]) => ({
        ...request,
        [field]: inflate(value),
      }));
      await trial.step(name, () =>
        Promise.all(
          [request, ...inflated].flatMap((each) =>
            PROTOCOLS.map((protocol) => trial.clients.send(protocol, name, each)),
          ),
        ),
      );
    }
    await trial.killAndRestart();
  },
  TEST_MS,
);

// Only gRPC takes a text of this size in every field.
if (!IS_CI) {
  test(
    'a capped node answers every operation with 4 MB in one text field',
    async () => {
      const trial = stage.trial(await stage.node(LIMIT_MIB));
      const padding = '\0'.repeat(4_000_000);
      for (const name of operationNames) {
        const { request } = rows[name];
        for (const field of operationOf(name).request.fields) {
          if (field.type !== 'text' || field.rule === 'map' || field.name === 'namespace') continue;
          const sample = request[field.name];
          const text = (typeof sample === 'string' ? sample : '') + padding;
          const inflated = { ...request, [field.name]: field.rule === 'list' ? [text] : text };
          await trial.step(`${name}.${field.name}`, () =>
            trial.clients.send('gRPC', name, inflated),
          );
        }
      }
    },
    TEST_MS,
  );
}

test(
  'the work limit that the command line sets decides whether a transaction is refused',
  async () => {
    const trial = stage.trial(await stage.node(LIMIT_MIB));
    const { clients } = trial;
    const workLimit = async (...words: readonly string[]): Promise<unknown> => {
      const line = [
        CLI_MAIN,
        'work-limit',
        ...words,
        '-o',
        'json',
        '--endpoints',
        clients.addresses.rest,
      ];
      return JSON.parse((await promisify(execFile)(process.execPath, line)).stdout);
    };
    await addIndexes(trial, 8);
    const content = CONTENTS['long keys with 256 array elements'];
    const operations = times(9, (n) => ({
      type: 'PUT',
      ...entryOf({ content, lease: 0, version: 0 }, n),
    }));
    const write = () =>
      trial.atomicWrite('transaction', () => clients.send('REST', 'Transaction', { operations }));
    await workLimit('set', '16MB');
    expect(await workLimit('get')).toMatchObject({ bytes: 16 * 1024 * 1024 });
    expect(await write()).toMatchObject({ code: 'VALUE_TOO_LARGE' });
    await workLimit('set', 'auto');
    expect(await write()).toMatchObject({ code: 'OK' });
  },
  TEST_MS,
);

/** Inflates lists and texts, but keeps each text short enough for a URL. */
function inflate(value: unknown): unknown {
  if (Array.isArray(value)) return times(50_000, () => (value[0] as unknown) ?? '');
  return typeof value === 'string' ? value.padEnd(4_000, '\0') : value;
}

test.each(Object.entries(BURSTS))(
  'a capped node takes a burst of %s',
  async (_title, burst) => {
    const trial = stage.trial(await stage.node(LIMIT_MIB));
    await burst(trial);
    await trial.deleteAll();
  },
  TEST_MS,
);
