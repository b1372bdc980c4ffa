/** Certificates and authorities that fail under a running node. */
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import type { Fault, Injector, Target } from '../fault.ts';
import { ONE_NODE } from '../flags.ts';
import { DAY_MS } from '../inject/clocks.ts';
import { clockFault, fileFaults, replaceFile } from '../inject/dependencies.ts';
import { libfaketime } from '../inject/faketime.ts';
import { writeSetting } from '../preloaded/settings.ts';
import type { Need } from '../site.ts';

type Section = 'tls' | 'nats_tls';

const SUBJECT = { name: 'node-1', hosts: ['127.0.0.1'] };

/** Each section has an authority of its own, in a folder of its name. */
const certificateFiles: Need = ({ folder, setVariables, setClientVariables, preload }) => {
  for (const section of ['tls', 'nats_tls']) {
    const authority = Authority.open(join(folder, section), section);
    const { certFile, keyFile } = authority.ensureCertificate('own', SUBJECT);
    const prefix = `KVSTORE_${section.toUpperCase()}`;
    const variables = {
      [`${prefix}_CA_FILE`]: authority.caFile,
      [`${prefix}_CERT_FILE`]: certFile,
      [`${prefix}_KEY_FILE`]: keyFile,
    };
    if (section === 'tls') setVariables(variables);
    // The supervisor does not pass on the variables of nats_tls.
    else writeSetting(folder, 'variables-node-1', variables);
  }
  preload('variables');
  setClientVariables({ KVSTORE_CA_FILE: join(folder, 'tls/ca.crt') });
};

const needs = [certificateFiles, libfaketime];
const fileAt =
  (path: string) =>
  ({ site }: Target): string =>
    join(site.folder, path);

function expiredCertificate(section: Section): Injector {
  return otherCertificate(section, 400, SUBJECT);
}

function otherCertificate(section: Section, ageDays: number, subject: typeof SUBJECT): Injector {
  return async ({ site }) => {
    const folder = join(site.folder, section);
    const { cert, key } = Authority.open(folder, section, Date.now() - ageDays * DAY_MS).issue(
      subject,
    );
    const repairs = [
      replaceFile(join(folder, 'own.crt'), cert),
      replaceFile(join(folder, 'own.key'), key),
    ];
    return () => Promise.all(repairs.map((repair) => repair()));
  };
}

export const certificates: readonly Fault[] = [
  ...fileFaults('tls', needs, fileAt('tls/own.crt')),
  { name: 'tls-replaced', needs, inject: expiredCertificate('tls') },
  {
    name: 'tls-of-another-machine',
    needs,
    inject: otherCertificate('tls', 0, { name: 'node-2', hosts: ['machine-2.test'] }),
  },
  clockFault('tls', needs, 400),
  ...fileFaults('nats-tls', needs, fileAt('nats_tls/ca.crt')),
  {
    name: 'nats-tls-replaced',
    needs,
    inject: expiredCertificate('nats_tls'),
    alerts: {
      name: 'expired-certificate',
      fires: ['CertificateUnusable'],
      flags: ONE_NODE,
      minutes: 2,
    },
  },
  {
    name: 'nats-tls-other-authority',
    needs,
    inject: async ({ site: { folder } }) =>
      replaceFile(
        join(folder, 'nats_tls/ca.crt'),
        Authority.open(join(folder, 'other'), 'nats_tls').cert,
      ),
  },
  clockFault('nats-tls', needs, -30),
];
