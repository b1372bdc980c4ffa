/** The options that `--help` of each program shows first. */

const NATS_FLAGS = [
  '--cluster',
  '--cluster-secret-file',
  '--nats-url',
  '--nats-user',
  '--nats-password-file',
];
const CLIENT_ACCESS = ['--cors-origins', '--auth-token-file', '--tls-cert-file', '--tls-key-file'];
const PORTS = ['--host', '--http-port', '--grpc-port', '--metrics-port'];

export const COMMON_FLAGS = {
  start: [
    '--data-dir',
    ...PORTS,
    ...CLIENT_ACCESS,
    '--join',
    '--wait-for-init',
    '--replace-member',
    '--backup-folder',
    '--backup-bucket',
    '--log-level',
  ],
  node: [
    '--data-dir',
    '--node-id',
    '--peers',
    '--cluster-secret-file',
    '--wait-for-init',
    ...PORTS,
    '--auth-token-file',
    '--tls-cert-file',
    '--tls-key-file',
    '--backup-folder',
    '--backup-bucket',
    '--log-level',
  ],
  consensus: [
    '--data-dir',
    '--node-id',
    '--initial-cluster',
    '--wait-for-init',
    ...NATS_FLAGS,
    '--metrics-port',
    '--log-level',
  ],
  storage: [
    '--data-dir',
    '--node-id',
    '--initial-cluster',
    ...NATS_FLAGS,
    '--memory-limit',
    '--metrics-port',
    '--log-level',
  ],
  gateway: ['--gateway-name', ...NATS_FLAGS, ...PORTS, ...CLIENT_ACCESS, '--log-level'],
  backup: [
    '--data-dir',
    ...NATS_FLAGS,
    '--backup-folder',
    '--backup-bucket',
    '--backup-key-file',
    '--metrics-port',
    '--log-level',
  ],
} as const;

export type ServiceProgram = keyof typeof COMMON_FLAGS;
