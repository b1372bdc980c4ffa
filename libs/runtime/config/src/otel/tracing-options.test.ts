import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { loadConfig } from '../config-loader.ts';

const OTLP = 'OTEL_EXPORTER_OTLP';
const ON = `${OTLP}_ENDPOINT=https://a.test`;
const GRPC = `${OTLP}_PROTOCOL=grpc`;
const OURS = 'KVSTORE_TRACING_ENDPOINT=http://ours.test';

/** `line`: variables and flags, as in a shell. */
async function load(line: string) {
  const words = line.split(' ');
  const argv = words.filter((word) => word.startsWith('--'));
  const env = Object.fromEntries(words.map((word) => word.split(/=(.*)/, 2) as [string, string]));
  const exists = (path: string): boolean => path.endsWith('.pem');
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv,
    env,
    readFile: () => undefined,
    exists,
  });
  if (outcome.kind !== 'config') throw new Error(`expected a configuration, got ${outcome.kind}`);
  const { config, otel } = outcome;
  return { config, otel, warned: otel.warnings.map(({ message }) => message).join('\n') };
}

test.each([
  ['', undefined],
  [`${OTLP}_ENDPOINT=`, undefined],
  [ON, 'https://a.test/v1/traces'],
  [`${ON}/otlp/?key=1 --tracing-sample-rate=1`, 'https://a.test/otlp/v1/traces?key=1'],
  [`${ON} ${OTLP}_TRACES_ENDPOINT=http://b.test/spans`, 'http://b.test/spans'],
  [`${ON} ${GRPC} OTEL_TRACES_EXPORTER=otlp OTEL_LOGS_EXPORTER=none`, 'https://a.test'],
  [`${OTLP}_ENDPOINT=a.test:1 ${GRPC}`, 'https://a.test:1'],
  [`${OTLP}_ENDPOINT=a.test:1 ${GRPC} ${OTLP}_INSECURE=true`, 'http://a.test:1'],
  [`${ON} OTEL_SDK_DISABLED=TRUE OTEL_SERVICE_NAME=a --tracing-sample-rate=1`, undefined],
  [`${ON} OTEL_TRACES_EXPORTER=none`, undefined],
])('with "%s" the endpoint is %s, without a warning', async (line, endpoint) => {
  const { config, warned } = await load(line);
  expect([config.tracingEndpoint, warned]).toEqual([endpoint, '']);
});

test.each([
  ['', '', 0.01, 'true'],
  ['', '0.5', 0.5, 'true'],
  ['ALWAYS_ON', '', 1, 'false'],
  ['always_off', '', 0, 'false'],
  ['traceidratio', '1e-3', 0.001, 'false'],
  ['traceidratio', '5%', 0.01, 'false'],
  ['parentbased_always_on', '', 1, 'true'],
  ['parentbased_always_off', '', 0, 'true'],
  ['parentbased_traceidratio', '', 1, 'true'],
])('the sampler "%s" with "%s" has the rate %d', async (sampler, argument, rate, parentBased) => {
  const line = `${ON} OTEL_TRACES_SAMPLER=${sampler} OTEL_TRACES_SAMPLER_ARG=${argument}`;
  const { config } = await load(line);
  expect([config.tracingSampleRate, config.tracingParentBased]).toEqual([rate, parentBased]);
});

test.each([
  [
    `${OURS} ${ON} ${GRPC}`,
    { tracingEndpoint: 'http://ours.test', tracingProtocol: 'http/protobuf' },
  ],
  [`${OURS} OTEL_TRACES_EXPORTER=none`, { tracingEndpoint: 'http://ours.test' }],
  [`${ON} ${GRPC} --tracing-protocol=http/protobuf`, { tracingProtocol: 'http/protobuf' }],
  [
    `${ON} OTEL_TRACES_SAMPLER=always_on --tracing-sample-rate=0.01`,
    { tracingSampleRate: 0.01, tracingParentBased: 'true' },
  ],
])('the option wins in "%s", with a warning', async (line, expected) => {
  const { config, otel } = await load(line);
  expect(config).toMatchObject(expected);
  expect(otel.warnings).toMatchObject([{ cause: expect.stringContaining('precedence') }]);
});

test.each([
  [`${OURS} OTEL_SDK_DISABLED=true`, 'tracing.endpoint has no effect'],
  ['OTEL_TRACES_EXPORTER=otlp', 'OTEL_TRACES_EXPORTER has no effect'],
  [`${GRPC} OTEL_SERVICE_NAME=a`, `${OTLP}_PROTOCOL, OTEL_SERVICE_NAME have no effect`],
  [`${ON} OTEL_TRACES_EXPORTER=zipkin`, 'an exporter that is not started'],
  [`${ON} ${OTLP}_TRACES_ENDPOINT=b.test`, `${OTLP}_TRACES_ENDPOINT has no effect`],
])('"%s" leaves tracing off, with a warning', async (line, warning) => {
  const { config, warned } = await load(line);
  expect(config.tracingEndpoint).toBeUndefined();
  expect(warned).toContain(warning);
});

test.each([
  `${OTLP}_TRACES_ENDPOINT=http://ann:hidden@b.test`,
  `${OTLP}_PROTOCOL=hidden`,
  `${OTLP}_HEADERS=authorization:hidden`,
  `${OTLP}_HEADERS=key=hidden%`,
  `${OTLP}_HEADERS=key=hidden%0A`,
  `${OTLP}_COMPRESSION=zstd`,
  `${OTLP}_TIMEOUT=10s`,
  `${OTLP}_INSECURE=true`,
  `${OTLP}_CERTIFICATE=missing`,
  `${OTLP}_CERTIFICATE=ca.pem ${OTLP}_TRACES_ENDPOINT=http://b.test`,
  `${OTLP}_CLIENT_KEY=key.pem`,
  'OTEL_SDK_DISABLED=1',
  'OTEL_RESOURCE_ATTRIBUTES=a=b,c',
  'OTEL_BSP_MAX_EXPORT_BATCH_SIZE=0',
  'OTEL_TRACES_SAMPLER=xray',
  'OTEL_TRACES_SAMPLER_ARG=2',
  'OTEL_TRACES_SAMPLER_ARG=1 OTEL_TRACES_SAMPLER=always_on',
  'OTEL_METRICS_EXPORTER=prometheus',
  'OTEL_NODE_RESOURCE_DETECTORS=all',
  'OTEL_PROPAGATORS=b3',
  'OTEL_CONFIG_FILE=otel.yaml',
  'OTEL_SERVCE_NAME=a',
])('%s is named in a warning without its value, and kept from the SDK', async (line) => {
  const { otel, warned } = await load(`${ON} ${line}`);
  expect(warned).toContain(`${line.split('=')[0]} has no effect`);
  expect(JSON.stringify(otel.warnings)).not.toContain('hidden');
  expect(otel.sdkVariables).toEqual({});
});

test('an invalid header leaves the others in effect', async () => {
  const { otel, warned } = await load(`${ON} ${OTLP}_HEADERS=a=1,b,c=YQ==`);
  expect(otel.sdkVariables).toEqual({ [`${OTLP}_HEADERS`]: 'a=1,c=YQ==' });
  expect(warned).toContain('entry 2');
});
