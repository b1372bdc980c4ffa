import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { loadConfig } from './config-loader.ts';

const load = (env: Readonly<Record<string, string>>) =>
  loadConfig(FEATURE_OPTIONS, { argv: [], env, readFile: () => undefined, exists: () => false });

/** The environment variables that the kubelet sets for a Service with one port per protocol. */
function serviceVariables(service: string, address = '10.0.0.1'): Record<string, string> {
  const name = service.toUpperCase().replaceAll('-', '_');
  const host = address.includes(':') ? `[${address}]` : address;
  const links = ['tcp', 'udp', 'sctp'].flatMap((protocol) => {
    const port = `${name}_PORT_8080_${protocol.toUpperCase()}`;
    return [
      [port, `${protocol}://${host}:8080`],
      [`${port}_PROTO`, protocol],
      [`${port}_PORT`, '8080'],
      [`${port}_ADDR`, address],
    ];
  });
  return Object.fromEntries([
    [`${name}_SERVICE_HOST`, address],
    [`${name}_SERVICE_PORT`, '8080'],
    [`${name}_SERVICE_PORT_HTTP`, '8080'],
    [`${name}_SERVICE_PORT_GRPC_WEB`, '9090'],
    [`${name}_PORT`, `tcp://${host}:8080`],
    ...links,
  ]) as Record<string, string>;
}

test.each(['kvstore', 'kvstore-gateway', 'kvstore-node-1', 'kvstore-a-b-c'])(
  'what Kubernetes adds for a Service called %s is ignored',
  async (service) => {
    const defaults = await load({});
    expect(await load(serviceVariables(service))).toEqual(defaults);
    expect(await load(serviceVariables(service, 'fd00::1'))).toEqual(defaults);
  },
);

test('what Docker adds for a link is ignored', async () => {
  const env = {
    KVSTORE_NAME: '/shop/kvstore',
    KVSTORE_ENV_KVSTORE_DATA_DIR: '/data',
    KVSTORE_DB_ENV_PATH: '/bin',
    KVSTORE_DB_PORT_9090_TCP_PORT_START: '9090',
  };
  expect(await load(env)).toEqual(await load({}));
});

test.each([
  ['kvstore-http', 'KVSTORE_HTTP_PORT'],
  ['kvstore-grpc', 'KVSTORE_GRPC_PORT'],
  ['kvstore-metrics', 'KVSTORE_METRICS_PORT'],
])('a Service called %s that sets an option is named, with the remedy', async (service, option) => {
  await expect(load(serviceVariables(service))).rejects.toMatchObject({
    code: 'CONFIGURATION',
    message:
      `${option} has the value "tcp://10.0.0.1:8080", which Kubernetes sets for a Service ` +
      `(or Docker for a link) called ${service}`,
    remedy: expect.stringContaining('enableServiceLinks: false'),
  });
});

test('a Docker link that sets an option is named', async () => {
  await expect(load({ KVSTORE_GATEWAY_NAME: '/shop/kvstore-gateway' })).rejects.toMatchObject({
    message: expect.stringContaining('called kvstore-gateway'),
  });
});

test.each([
  ['KVSTORE_PORT', '9000'],
  ['KVSTORE_HTP_PORT', '9000'],
  ['KVSTORE_GATEWAY_PORT', '9000'],
  ['KVSTORE_HOSTS', '10.0.0.1'],
  ['KVSTORE_NODE_NAME', 'node-2'],
  ['KVSTORE_HTTP_PORT_8080', '9000'],
])('%s=%s is a mistyped option', async (variable, value) => {
  await expect(load({ [variable]: value })).rejects.toMatchObject({
    code: 'CONFIGURATION',
    message: expect.stringContaining(`unknown environment variable "${variable}"`),
  });
});

test('an invalid port that does not come from a Service is reported as an invalid port', async () => {
  await expect(load({ KVSTORE_HTTP_PORT: '10.0.0.1:80' })).rejects.toMatchObject({
    message: expect.stringContaining('expected an integer in 0..65535'),
  });
});
