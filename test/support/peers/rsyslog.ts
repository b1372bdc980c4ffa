/** rsyslog for tests: one process on free ports of 127.0.0.1. Tests that need it skip themselves without `rsyslogd` in `PATH`. */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freeUdpPort } from '@kvstore/testing';
import { anyFreePorts } from '../../../apps/supervisor/src/cluster/port-plan.ts';
import { Authority } from '../certificates.ts';
import { Program } from '../program.ts';

export const hasRsyslog = spawnSync('rsyslogd', ['-v']).error === undefined;

/**
 * rsyslog writes what each transport has received to a file of its own in `folder`. TLS needs its
 * module for OpenSSL. With `clientName`, TLS requires a client certificate of that name from
 * `authority`, and plain TCP is off.
 */
export async function startRsyslog(folder: string, clientName?: string) {
  const authority = new Authority(folder, 'syslog-ca');
  const { certFile, keyFile } = authority.issue('syslog', {
    name: 'syslog',
    names: 'IP:127.0.0.1',
  });
  const [tcp, tls] = (await anyFreePorts(2)) as [number, number];
  const udp = await freeUdpPort();
  const fileOf = (transport: string): string => join(folder, `${transport}.syslog`);
  const input = (transport: string, type: string, port: number, more = ''): string => `
    ruleset(name="${transport}") { action(type="omfile" file="${fileOf(transport)}" template="line") }
    input(type="${type}" address="127.0.0.1" port="${port}" ruleset="${transport}" ${more})`;
  const authMode = clientName === undefined ? 'anon' : 'x509/name';
  const peers = clientName === undefined ? '' : `permittedPeer=["${clientName}"]`;
  const config = join(folder, 'rsyslog.conf');
  writeFileSync(
    config,
    `global(defaultNetstreamDriverCAFile="${authority.caFile}"
      defaultNetstreamDriverCertFile="${certFile}" defaultNetstreamDriverKeyFile="${keyFile}")
    module(load="imudp") module(load="imtcp" ${peers})
    template(name="line" type="string" string="%pri-text% %app-name% %msgid% %msg%\\n")
    ${input('udp', 'imudp', udp)}
    ${clientName === undefined ? input('tcp', 'imtcp', tcp) : ''}
    ${input('tls', 'imtcp', tls, `streamDriver.name="ossl" streamDriver.mode="1" streamDriver.authMode="${authMode}"`)}
    `,
  );
  const pidFile = join(folder, 'rsyslog.pid');
  const rsyslogd = new Program([copyOfRsyslogd(folder), '-n', '-f', config, '-i', pidFile]);
  const stop = (): Promise<void> => rsyslogd.kill();
  const accepts = async (): Promise<boolean> => {
    const socket = connect(tls, '127.0.0.1');
    return once(socket, 'connect').then(
      () => Boolean(socket.end()),
      () => false,
    );
  };
  await rsyslogd.until('rsyslogd listens', accepts).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return {
    ports: { udp, tcp, tls },
    authority,
    caFile: authority.caFile,
    fileOf,
    stop,
    received: (transport: string): string =>
      existsSync(fileOf(transport)) ? readFileSync(fileOf(transport), 'utf8') : '',
  };
}

/**
 * Ubuntu's AppArmor profile confines the program at its usual path, also in a privileged container, and denies it the
 * files of a test. The profile does not apply to a copy.
 */
function copyOfRsyslogd(folder: string): string {
  const original = execFileSync('sh', ['-c', 'command -v rsyslogd'], { encoding: 'utf8' }).trim();
  const copy = join(folder, 'rsyslogd');
  copyFileSync(original, copy);
  return copy;
}
