/** Secrets, keys and certificates that differ, are missing, or expire. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import { Vault } from '../../support/peers/vault.ts';
import { type Fault, withFault } from '../fault.ts';
import { ONE_NODE, THREE_NODES } from '../flags.ts';
import { DAY_MS } from '../inject/clocks.ts';
import { restartWithFile } from '../inject/files.ts';
import { kill, shutDown } from '../inject/processes.ts';
import { writeSetting } from '../preloaded/settings.ts';
import type { Need } from '../site.ts';
import { atLeader, atVictims, compared } from '../symptoms.ts';
import { follower, node, nodeOf } from '../victims.ts';

const token: Need = ({ folder, setVariables, preload }) => {
  writeFileSync(join(folder, 'token'), 'token-of-the-cluster');
  setVariables({ KVSTORE_AUTH_TOKEN_FILE: join(folder, 'token') });
  preload('variables');
};

const masterKeyInVault: Need = async ({ folder, setVariables, preload, onStop }) => {
  const vault = await Vault.start(folder);
  onStop(() => vault.stop());
  setVariables(vault.variables);
  preload('variables');
};

const oldCertificate: Need = ({ folder, setVariables }) => {
  const authority = Authority.open(join(folder, 'tls'), 'old', Date.now() - 360 * DAY_MS);
  const { certFile, keyFile } = authority.ensureCertificate('server', {
    name: 'server',
    hosts: ['127.0.0.1'],
  });
  setVariables({ KVSTORE_TLS_CERT_FILE: certFile, KVSTORE_TLS_KEY_FILE: keyFile });
};

export const secrets: readonly Fault[] = [
  {
    name: 'other-cluster-secret',
    victims: follower,
    async inject(target) {
      const path = join(target.cluster.dataDir, 'cluster-secret');
      const restore = await restartWithFile(target, path, 'f'.repeat(64));
      return async () => {
        await restore();
        await withFault(kill, target);
      };
    },
    symptom: {
      title: 'a process has another `cluster_secret`',
      problem: 'member-silent',
      log: { title: 'the process itself, and every other', writers: atVictims },
      line: 'refused frames that do not belong to this cluster',
      metric: compared(
        '`kvstore_consensus_frames_refused_total{reason="mac"}` grows',
        { metric: 'kvstore_consensus_frames_refused_total', at: atLeader, label: 'reason="mac"' },
        (now, before) => now > before,
      ),
    },
  },
  {
    name: 'lost-token',
    needs: [token],
    victims: node('node-2'),
    async inject(target) {
      const variables = { KVSTORE_AUTH_TOKEN_FILE: null };
      writeSetting(target.site.folder, `variables-${nodeOf(target)}`, variables);
      await withFault(kill, target);
    },
    alerts: { fires: ['GatewayOpen'], flags: THREE_NODES, minutes: 3 },
  },
  {
    // One node changes to a key file, and the others lose their token for Vault.
    name: 'lost-vault',
    needs: [masterKeyInVault],
    victims: node('node-2'),
    async inject(target) {
      const { folder } = target.site;
      writeFileSync(join(folder, 'other-key'), randomBytes(32));
      writeSetting(folder, `variables-${nodeOf(target)}`, {
        KVSTORE_ENCRYPTION_VAULT_KEY: null,
        KVSTORE_ENCRYPTION_KEY_FILE: join(folder, 'other-key'),
        KVSTORE_ENCRYPTION_PREVIOUS: 'vault:kvstore',
      });
      await withFault(shutDown, target);
      await target.cluster.untilReady();
      writeFileSync(join(folder, 'vault-token'), 'revoked');
    },
    alerts: { fires: ['MasterKeyUnavailable', 'MasterKeysDiffer'], flags: THREE_NODES, minutes: 4 },
  },
  {
    name: 'old-certificate',
    needs: [oldCertificate],
    alerts: { fires: ['CertificateEnds'], flags: ONE_NODE, minutes: 2 },
  },
];
