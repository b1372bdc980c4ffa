/** A nats-server that answers, and still cannot be relied on. */
import { join } from 'node:path';
import { NatsServer } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import type { Fault } from '../fault.ts';
import { DAY_MS } from '../inject/clocks.ts';
import { portOf, replaceFile } from '../inject/dependencies.ts';
import { shutDown } from '../inject/processes.ts';
import { fill, smallDisk } from '../inject/resources.ts';
import type { Need } from '../site.ts';
import { every, oneOf } from '../victims.ts';

/** Lets `kvstore` use a cluster that was started with `--tls`. */
const clientCertificate: Need = ({ folder, setClientVariables }) => {
  const tls = join(folder, 'data/tls');
  setClientVariables({
    KVSTORE_CA_FILE: join(tls, 'ca.crt'),
    KVSTORE_CERT_FILE: join(tls, 'client.crt'),
    KVSTORE_KEY_FILE: join(tls, 'client.key'),
  });
};

const diskOfNats = smallDisk('data/nats-1', 32);

export const natsServers: readonly Fault[] = [
  {
    name: 'unrouted-nats-of-3',
    victims: oneOf(every('nats')),
    async inject(target) {
      const own = target.cluster.file.nats.find(({ name }) => target.victims.includes(name));
      const startOwn = await shutDown(target);
      const other = await NatsServer.start({ port: portOf(own?.url) });
      return () => other.end().then(startOwn);
    },
  },
  {
    name: 'full-nats-disk',
    needs: [diskOfNats],
    inject: ({ site }) => fill(site.provided(diskOfNats)),
    alerts: { fires: ['JetStreamFails'], flags: ['--nodes', '1'], minutes: 5 },
  },
  {
    name: 'old-nats-certificate',
    needs: [clientCertificate],
    async inject({ cluster }) {
      const folder = join(cluster.dataDir, 'tls');
      const authority = Authority.open(folder, 'unused', Date.now() - 360 * DAY_MS);
      const { cert, key } = authority.issue({ name: 'nats-1', hosts: ['127.0.0.1'] });
      const repairs = [
        replaceFile(join(folder, 'nats-1.crt'), cert),
        replaceFile(join(folder, 'nats-1.key'), key),
      ];
      const reload = () => process.kill(cluster.member('nats-1').pid, 'SIGHUP');
      reload();
      return () => Promise.all(repairs.map((repair) => repair())).then(reload);
    },
  },
];
