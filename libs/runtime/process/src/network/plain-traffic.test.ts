import type { NatsBus } from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import {
  plainGatewayTraffic,
  plainHttpTraffic,
  plainBackupTraffic,
  plainNatsTraffic,
  type PlainTraffic,
} from './plain-traffic.ts';

const named = (traffic: readonly PlainTraffic[]): string[] => traffic.map(({ what }) => what);
const config = (given: Partial<Config>): Config => ({ host: '127.0.0.1', ...given }) as Config;

test('a gateway names its ports, unless they are encrypted or stay on the machine', () => {
  expect(named(plainGatewayTraffic(config({ host: '0.0.0.0' }), false))).toEqual([
    'REST, GraphQL and gRPC at 0.0.0.0',
    'metrics at 0.0.0.0',
  ]);
  const secure = { host: '10.0.0.1' };
  expect(named(plainGatewayTraffic(config(secure), true))).toEqual(['metrics at 10.0.0.1']);
  expect(plainGatewayTraffic(config({}), false)).toEqual([]);
});

test('an http address of another machine is named, without its credentials', () => {
  const traces = (url: string): string[] => named(plainHttpTraffic('traces', url));
  expect(traces('http://ann:secret@otel.example:4318/v1')).toEqual(['traces to otel.example:4318']);
  expect(traces('https://otel.example')).toEqual([]);
  expect(traces('http://[::1]:4318')).toEqual([]);
});

test('backups over http are named unless they have a key', () => {
  const s3 = { backupBucket: 'b', backupEndpoint: 'http://s3.example:9000' };
  expect(named(plainBackupTraffic(config(s3)))).toEqual(['backups to s3.example:9000']);
  expect(plainBackupTraffic(config({ ...s3, backupKey: 'a key' }))).toEqual([]);
  const copy = { backupCopyBucket: 'b', backupCopyEndpoint: 'http://far.example' };
  expect(named(plainBackupTraffic(config(copy)))).toEqual(['copies of backups to far.example']);
});

test.each(['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'])(
  'an http endpoint in %s is named',
  (name) => {
    const traffic = plainBackupTraffic(config({ backupBucket: 'b' }), {
      [name]: 'http://s3.example',
    });
    expect(named(traffic)).toEqual(['backups to s3.example']);
  },
);

test('nats-servers on other machines are named unless they speak TLS', () => {
  const servers = ['nats://127.0.0.1:4222', 'nats://10.0.0.2:4222'];
  const bus = (info: object): NatsBus => ({ connection: { info } }) as NatsBus;
  expect(named(plainNatsTraffic(servers, bus({})))).toEqual(['NATS at 10.0.0.2:4222']);
  expect(plainNatsTraffic(servers, bus({ tls_required: true }))).toEqual([]);
  expect(plainNatsTraffic(servers.slice(0, 1), bus({}))).toEqual([]);
});
