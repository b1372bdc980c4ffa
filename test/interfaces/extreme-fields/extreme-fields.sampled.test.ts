/**
 * Sends every declared operation with each field in turn at extreme values. A violated assertion
 * stops the node, so no input may reach one: each request is carried out, or refused with a cause.
 */
import { mkdirSync } from 'node:fs';
import { type ClientHttp2Session, connect } from 'node:http2';
import { join } from 'node:path';
import { inspect } from 'node:util';
import {
  declarationTexts,
  type OperationName,
  operationNames,
  operationOf,
  type Route,
  streamOf,
} from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { methods } from '@kvstore/features/etcd/api';
import { encodeCursor } from '@kvstore/service';
import { ByteWriter } from '@kvstore/std';
import { some } from '@kvstore/testing';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { jsonOf, protobufOf, restRequestOf, withBase64 } from './encoding.ts';
import { rootFields } from './graphql-fields.ts';
import { type Answer, sendGrpc, sendHttp } from './transports.ts';
import {
  etcdFieldsOf,
  fieldsOf,
  LONGEST_TEXT,
  type Message,
  mutationsOf,
  variantsOf,
} from './variants.ts';

type Examples = Readonly<Record<string, readonly Message[]>>;

const SAMPLE = 4;
const IN_FLIGHT = 24;
const ANSWER_MS = 30_000;
const TEST_MS = 600_000;
/** These operations may rightly stay open, and are cancelled after `OPEN_MS`. */
const STAYS_OPEN = new Set(['Watch', 'Changes', 'Observe', 'Lock', 'Campaign', 'MirrorRead']);
const OPEN_MS = 400;
/** These operations run last, because others would be refused after them. */
const RUNS_LAST = /Remove|Delete|Revoke|Compact|Demote|MirrorPromote|LimitSet|UserSet/;
/** The server refuses a longer URL before any handler, and may close the connection while it is sent. */
const URL_LENGTH_MAX = 16_000;
const SUCCESS = /^(2..|grpc 0)$/;
const INTERNAL = /^(500|grpc 13)$/;
/** etcd refuses some requests with the gRPC code UNKNOWN, which is 500 in HTTP. */
const ETCD_REFUSAL = /"code":2[,}]/;

const directory = directoryForEachTest();
let node: Member;

beforeEach(async () => {
  const backups = join(directory.path, 'backups');
  mkdirSync(backups);
  node = await Member.start({
    dataDir: directory.path,
    args: ['--etcd-port', '0', '--backup-folder', backups],
  });
}, TEST_MS);

test(
  'no field of a REST or gRPC request causes an internal error',
  async () => {
    const examples = await prepareExamples();
    const operations = [streamOf('Watch'), ...operationNames.map((name) => operationOf(name))];
    for (const { name, path, routes, request } of inOrder(operations)) {
      const fields = fieldsOf(request);
      for (const example of examples[name] ?? [{}]) {
        const variants = variantsOf(fields, example);
        const resumeField = ['cursor', 'position', 'after'].find((each) =>
          request.byName.has(each),
        );
        if (resumeField !== undefined) {
          const { text } = await rest(name as OperationName, example);
          const cursor = /"(?:\w*cursor|position)":"([^"]+)"/.exec(text)?.[1] ?? '';
          variants.push(
            ...mutationsOf(cursor).map((each) => ({ ...example, [resumeField]: each })),
          );
        }
        await sweep(
          name,
          `http://${node.grpc}`,
          [example, ...variants],
          (message, session, waitMs) => [
            sendGrpc(session, path, protobufOf(fields, message), waitMs),
            ...routes
              .map((route) => restRequestOf(route, message))
              .filter((each) => each.path.length <= URL_LENGTH_MAX)
              .map((each) => sendHttp(node.rest, each, waitMs)),
          ],
        );
      }
    }
    expect(await node.stop()).toBe(0);
  },
  TEST_MS,
);

test(
  'no argument of a GraphQL field causes an internal error',
  async () => {
    await prepareExamples();
    await rest('IndexAdd', { name: 'own', prefix: 'own/', fields: ['tag:a'] });
    for (const { name, fields, example, requestOf } of inOrder(rootFields())) {
      await rest('Put', { key: 'own/a', value: '{}' });
      await sweep(
        name,
        `http://${node.grpc}`,
        variantsOf(fields, example),
        (message, _, waitMs) => [sendHttp(node.rest, requestOf(message), waitMs)],
      );
    }
    expect(await node.stop()).toBe(0);
  },
  TEST_MS,
);

test(
  'no field of an etcd request causes an internal error',
  async () => {
    const examples = etcdExamples();
    const operations = Object.entries(methods).map(([name, method]) => ({ name, ...method }));
    for (const { name, service, routes, request } of inOrder(operations)) {
      const fields = etcdFieldsOf(request);
      for (const example of examples[name] ?? [ETCD_FIELDS]) {
        await sweep(
          name,
          node.etcd,
          [example, ...variantsOf(fields, example)],
          (message, session, waitMs) => {
            const body = jsonOf(withBase64(fields, message));
            return [
              sendGrpc(session, `/${service}/${name}`, protobufOf(fields, message), waitMs),
              sendHttp(node.etcd, { method: 'POST', path: `/v3/${routes[0]}`, body }, waitMs),
            ];
          },
        );
      }
    }
    expect(await node.stop()).toBe(0);
  },
  TEST_MS,
);

test(
  'a cursor with a correct digest and an impossible position is refused',
  async () => {
    await rest('Put', { key: 'a', value: '1' });
    const point = (): ByteWriter => new ByteWriter().u64(1).u64(0);
    const series = [
      'series-reverse',
      'default',
      'a',
      5,
      Limits.seriesTimeEndMs,
      '',
      'SERIES_AGGREGATE_UNSPECIFIED',
      0,
    ];
    const key = Buffer.from('a');
    const readSeries = (time: number) => {
      const cursor = encodeCursor(series, point().u64(time).finish());
      return rest('SeriesGet', { name: 'a', from: '5', reverse: true, cursor });
    };
    const readUsage = (keys: number) => {
      const position = point().bytes16(key).bytes16(key).u64(keys).u64(1).finish();
      return rest('Usage', {
        paged: true,
        cursor: encodeCursor(['usage', 'default', '', '', 0], position),
      });
    };
    const checkSchema = (keyBytes: number) => {
      const cursor = encodeCursor(['schema-check', 'default', 'a'], Buffer.alloc(keyBytes, 'a'));
      return rest('SchemaCheck', { prefix: 'a', schema: '{}', cursor });
    };
    const cases = [
      [readSeries, 5, 4],
      [readUsage, 1, Number.MAX_SAFE_INTEGER],
      [checkSchema, 1, 70_000],
    ] as const;
    for (const [send, possible, impossible] of cases) {
      expect(await send(possible)).toMatchObject({ status: '200' });
      expect((await send(impossible)).text).toContain('CURSOR_INVALID');
    }
  },
  TEST_MS,
);

function inOrder<Named extends { readonly name: string }>(operations: readonly Named[]): Named[] {
  return operations.toSorted(
    (a, b) => Number(RUNS_LAST.test(a.name)) - Number(RUNS_LAST.test(b.name)),
  );
}

async function sweep(
  name: string,
  grpcUrl: string,
  variants: readonly Message[],
  send: (message: Message, session: ClientHttp2Session, waitMs: number) => Promise<Answer>[],
): Promise<void> {
  const queue = sampleOf(variants).values();
  const wrong: string[] = [];
  const session = connect(grpcUrl, { maxSessionMemory: 1_000 });
  session.on('error', (error) => wrong.push(String(error)));
  const sendAll = async (): Promise<void> => {
    for (const message of queue) {
      const mayWait = STAYS_OPEN.has(name) || 'min_revision' in message || 'minRevision' in message;
      const waitMs = mayWait ? OPEN_MS : ANSWER_MS;
      for (const { status, text, cause = '' } of await Promise.all(
        send(message, session, waitMs),
      )) {
        if (status === 'none' && mayWait) continue;
        if (ETCD_REFUSAL.test(text)) continue;
        const isInternal = INTERNAL.test(status) || text.includes('"code":"INTERNAL"');
        if (!isInternal && (SUCCESS.test(status) || text !== '')) continue;
        const shown = inspect(message, {
          depth: 4,
          maxStringLength: 30,
          maxArrayLength: 1,
          breakLength: Infinity,
        });
        wrong.push(`${name} ${shown}: ${status} ${text}${cause}`);
      }
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, sendAll));
  session.destroy();
  const errors = node.output.match(/^.*(InvariantError|"request failed").*$/gm) ?? [];
  expect({ name, wrong, errors }).toEqual({ name, wrong: [], errors: [] });
}

/** The sample has all variants with the longest text, which is the likeliest to break a limit. */
function sampleOf(variants: readonly Message[]): Set<Message> {
  const longest = variants.filter((each) => Object.values(each).includes(LONGEST_TEXT));
  return new Set([...some(variants, SAMPLE), ...longest]);
}

function rest(name: OperationName, message: Message): Promise<Answer> {
  const route = operationOf(name).routes[0] as Route;
  const request = restRequestOf(route, message);
  const url = new URL(request.path, node.rest);
  url.searchParams.set('timeout', `${ANSWER_MS}ms`);
  return sendHttp(node.rest, { ...request, path: url.pathname + url.search }, ANSWER_MS);
}

/** Creates what the declared examples refer to, and replaces those that would find nothing. */
async function prepareExamples(): Promise<Examples> {
  const { examples } = declarationTexts();
  const value = '{"mail":"ann@example.org","total":1e308}';
  await rest('IndexAdd', { name: 'mail', prefix: 'users/', fields: ['/mail'] });
  await rest('SinkAdd', { name: 'search', destination: 'pull' });
  for (const key of ['users/a', 'users/b', 'order/a']) await rest('Put', { key, value });
  const granted = await rest('LeaseGrant', { ttl_seconds: 3_600 });
  const { lease } = JSON.parse(granted.text) as { lease: number };
  const withLease = Object.entries(examples).map(
    ([name, requests]) =>
      [
        name,
        requests.map((request) => ('lease' in request ? { ...request, lease } : request)),
      ] as const,
  );
  return {
    ...Object.fromEntries(withLease),
    Put: [{ key: 'greeting', value }],
    Patch: [{ key: 'users/a', patch: '{"name":"Ann"}' }],
    List: [{ limit: 1 }, { delimiter: '/', reverse: true }, { every: 1, keys_only: true }],
    IndexAdd: [{ name: 'age', prefix: 'users/', fields: ['/age'] }],
    IndexQuery: [{ name: 'mail', limit: 1 }],
    Changes: [{ after: '1', limit: 1 }, { sink: 'search' }],
    // A password would be hashed for each variant.
    UserSet: [{ username: 'ann', roles: ['admin'] }],
    Restore: [{ prefix: 'restored/' }],
    RestorePreview: [{ prefix: 'restored/' }],
    SinkAdd: [{ name: 'other', destination: 'pull' }],
    // A valid key would restart the node as a cluster.
    Invite: [{ public_key: 'AAAA' }],
  };
}

/** Each etcd method takes the fields that it declares. */
const ETCD_FIELDS = {
  key: 'a',
  value: 'b',
  name: 'lock',
  ID: 7,
  TTL: 3_600,
  leader: { name: 'lock', key: 'lock/7', rev: 1, lease: 7 },
  create_request: { key: 'a' },
};

function etcdExamples(): Examples {
  const range = { key: 'a', range_end: 'z' };
  const compares = ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'].map((target) => ({
    key: 'a',
    target,
  }));
  const operations = [
    { request_range: range },
    { request_put: { key: 'a' } },
    { request_delete_range: range },
  ];
  return {
    Range: [{ key: 'a' }, range],
    Txn: compares.map((compare, i) => ({
      compare: [compare],
      success: [operations[i % operations.length]],
      failure: [operations[i % operations.length]],
    })),
    Lock: [{ name: 'lock', lease: 7 }],
    Campaign: [{ name: 'lock', lease: 7 }],
  };
}
