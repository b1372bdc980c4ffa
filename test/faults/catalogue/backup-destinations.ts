/** Folders and buckets of backups that hang, are missing, or are replaced by others. */
import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { needs, TcpProxy } from '@kvstore/testing';
import { LoopDisk } from '../../support/host/loop-disk.ts';
import { hasSwift, startSwift, type Swift, SWIFT_ADMIN } from '../../support/peers/swift-server.ts';
import { mountTmpfs } from '../../support/host/tmpfs.ts';
import type { Fault, Injector } from '../fault.ts';
import type { Need } from '../site.ts';

const BUCKET = 'backups';

type OwnDisk = Need<{ readonly disk: LoopDisk; readonly path: string }>;

const backupDisk = diskOf('KVSTORE_BACKUP_FOLDER', 'backups');
const copyDisk = diskOf('KVSTORE_BACKUP_COPY_FOLDER', 'copies');

function diskOf(variable: string, name: string): OwnDisk {
  return ({ folder, setVariables, onStop }) => {
    const disk = new LoopDisk(join(folder, `${name}.img`), join(folder, name));
    onStop(() => disk.unmount());
    const path = join(folder, name, 'kvstore');
    mkdirSync(path);
    setVariables({ [variable]: path });
    return { disk, path };
  };
}

function folderFaults(what: string, need: OwnDisk): readonly Fault[] {
  return faultsOf(what, [backupDisk, copyDisk], {
    async hanging({ site }) {
      const { disk } = site.provided(need);
      await disk.freeze();
      return () => disk.thaw();
    },
    async missing({ site }) {
      const { path } = site.provided(need);
      renameSync(path, `${path}-away`);
      return async () => renameSync(`${path}-away`, path);
    },
    async replaced({ site }) {
      const other = mountTmpfs(site.provided(need).path, 'size=50m');
      return async () => other.unmount();
    },
  });
}

const backupBucket: Need<{ readonly proxy: TcpProxy; readonly swift: Swift }> = async ({
  setVariables,
  onStop,
}) => {
  const swift = await serverWithBucket();
  onStop(() => swift.stop());
  const proxy = await TcpProxy.start(swift.port);
  onStop(() => proxy.close());
  setVariables({
    KVSTORE_BACKUP_BUCKET: BUCKET,
    KVSTORE_BACKUP_ENDPOINT: `http://127.0.0.1:${proxy.port}`,
    AWS_ACCESS_KEY_ID: SWIFT_ADMIN.accessKeyId,
    AWS_SECRET_ACCESS_KEY: SWIFT_ADMIN.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  return { proxy, swift };
};

async function serverWithBucket(): Promise<Swift> {
  needs(hasSwift, 'Swift (KV_PEERS)');
  const swift = await startSwift();
  const client = new S3Client({
    endpoint: `http://127.0.0.1:${swift.port}`,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: SWIFT_ADMIN,
  });
  await client.send(new CreateBucketCommand({ Bucket: BUCKET }));
  client.destroy();
  return swift;
}

const bucketFaults = faultsOf('backup-bucket', [backupBucket], {
  async hanging({ site }) {
    const { proxy } = site.provided(backupBucket);
    proxy.blackHole();
    return async () => proxy.heal();
  },
  async missing({ site }) {
    const { proxy } = site.provided(backupBucket);
    proxy.refuse();
    proxy.cut();
    return async () => proxy.heal();
  },
  async replaced({ site }) {
    const { proxy, swift } = site.provided(backupBucket);
    const other = await serverWithBucket();
    proxy.redirect(other.port);
    proxy.cut();
    return () => {
      proxy.redirect(swift.port);
      return other.stop();
    };
  },
});

function faultsOf(
  what: string,
  needed: readonly Need[],
  injectors: Readonly<Record<'hanging' | 'missing' | 'replaced', Injector>>,
): readonly Fault[] {
  return Object.entries(injectors).map(([how, inject]) => ({
    name: `${how}-${what}`,
    needs: needed,
    inject,
  }));
}

export const backupDestinations: readonly Fault[] = [
  ...folderFaults('backup-folder', backupDisk),
  ...folderFaults('backup-copy', copyDisk),
  ...bucketFaults,
];
