import { loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { configuredDestinations } from './configured.ts';

/** A complete example of the `audit` section. Nothing here opens or connects to these destinations. */
const SPECIFIED = `
audit:
  enabled: true
  events:
    - "authentication_failure"
    - "authorization_failure"
    - "admin_operations"
    - "data_access"
  
  destinations:
    - type: "file"
      path: "/var/log/kvstore/audit.log"
      format: "json"
    
    - type: "syslog"
      facility: "LOG_AUTH"
      severity: "LOG_INFO"
    
    - type: "webhook"
      url: "https://siem.company.com/api/events"
      headers:
        Authorization: "Bearer \${AUDIT_TOKEN}"
`;
const env = { AUDIT_TOKEN: 'hidden', BROKEN: 'hidden\nx: y' };
const alone = {
  log: { event: () => undefined },
  gateway: 'gateway-2',
  isAlone: true,
  env,
  exists: () => false,
};

async function load(text: string) {
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    ...alone,
    argv: [],
    readFile: () => Buffer.from(text),
  });
  if (outcome.kind !== 'config') throw new Error('no configuration');
  return outcome.config;
}

test('the complete example section loads unchanged', async () => {
  const { auditEnabled, auditEvents, auditDestinations = [] } = await load(SPECIFIED);
  expect([auditEnabled, auditEvents.length]).toEqual(['true', 4]);
  const made = configuredDestinations(auditDestinations, alone);
  expect(made.map(({ name, destination }) => [name, destination.place])).toEqual([
    ['file', '/var/log/kvstore/audit.log'],
    ['syslog', 'tcp://127.0.0.1:514'],
    ['webhook', 'https://siem.company.com'],
  ]);
  await expect(load(SPECIFIED.replace('data_access', 'data'))).rejects.toThrow(
    'expected one or more of',
  );
});

test('each gateway of a cluster has a file of its own', () => {
  const list = ['/log/audit.log', '/log/{gateway}/audit'].map((path) => ({ type: 'file', path }));
  const made = configuredDestinations(list, { ...alone, isAlone: false });
  expect(made.map(({ name, destination }) => [name, destination.place])).toEqual([
    ['file', '/log/audit.gateway-2.log'],
    ['file-2', '/log/gateway-2/audit'],
  ]);
});

test('syslog to another machine counts as plain text unless it has TLS', () => {
  const addresses = ['udp://logs.invalid', 'tls://logs.invalid', 'tcp://[::1]'];
  const made = configuredDestinations(
    addresses.map((address) => ({ type: 'syslog', address })),
    alone,
  );
  expect(made.map(({ destination }) => destination.isPlain)).toEqual([true, false, false]);
});

const file = { type: 'file', path: 'a' };
const webhook = { type: 'webhook', url: 'https://localhost/hidden' };

test.each([
  [{ type: 'kafka' }, 'type must be file or syslog or webhook'],
  [{ type: 'file' }, 'path is missing'],
  [{ ...file, path: 'logs/' }, 'path is a folder'],
  [{ ...file, path: '$HOME/a' }, 'only a shell understands'],
  [{ ...file, format: 'cef' }, 'format must be json'],
  [{ ...file, maxsize: '1MB' }, 'there is no field "maxsize"'],
  [{ ...file, max_size: 100 }, 'max_size must be a size of at least 64KB'],
  [{ ...file, max_files: 0 }, 'max_files must be an integer'],
  [{ type: 'syslog', facility: 'LOG_NONE' }, 'facility is not one of LOG_KERN'],
  [{ type: 'syslog', address: '/dev/log' }, 'address must look like udp://'],
  [{ type: 'syslog', address: 'udp://0.0.0.0' }, 'is an unspecified address'],
  [{ type: 'syslog', ca_file: 'ca.crt' }, 'ca_file has no effect'],
  [{ ...webhook, url: 'http://siem.invalid/hidden' }, 'url is not encrypted'],
  [{ ...webhook, url: 'https://u:hidden@localhost' }, 'url has a user name or a password'],
  [{ ...webhook, ca_file: '/none/ca.crt' }, 'cannot be read (ENOENT)'],
  [{ ...webhook, headers: ['hidden'] }, 'headers must be a mapping'],
  [{ ...webhook, headers: { a: 'hidden ${UNSET}' } }, 'variable UNSET, which is not set'],
  [{ ...webhook, headers: { a: '${BROKEN}' } }, '"a" has a character that HTTP does not allow'],
])('%j is refused without showing a secret', (entry, cause) => {
  const make = () => configuredDestinations([file, entry], alone);
  expect(make).toThrow(cause);
  expect(make).toThrow(/^(?!.*hidden).*entry 2 of audit.destinations(?!.*hidden)/s);
});
