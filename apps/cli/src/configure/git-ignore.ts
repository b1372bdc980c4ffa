/** Keeps the output of `kvstore configure` out of git. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { keepOutOfGit } from '@kvstore/files';

const FILES = ['cluster.json', 'admin.env'];
const SECRETS = /^(cluster-secret|auth-token|(encryption|backup)-key|admin-password|nats$|tls$)/;

export function keepMachinesOutOfGit(outputDir: string): void {
  keepOutOfGit(outputDir, (name) => {
    const path = join(outputDir, name);
    // The user may have had a folder of this name.
    if (name === 'secrets') return readdirSync(path).every((each) => SECRETS.test(each));
    return FILES.includes(name) || existsSync(join(path, 'cluster-secret'));
  });
}
