/** Adds `--from-etcd` to the command `import`. The rest of this folder is loaded only with that option. */
import { checkPositionals, type Options, UsageError } from '@kvstore/config';
import type { ClientCommand } from '../client-command.ts';

const OPTIONS: Options = {
  follow: { text: 'keeps copying changes from etcd until you press Enter' },
  'drop-history': { text: 'raises the revision even in a store that is in use' },
  'etcd-user': { value: 'NAME', text: 'etcd user who may read all keys' },
  'etcd-password-file': { value: 'FILE', text: 'file with the password of the etcd user' },
  'etcd-ca-file': { value: 'FILE', text: 'certificate authority of etcd' },
  'etcd-cert-file': { value: 'FILE', text: 'client certificate for etcd' },
  'etcd-key-file': { value: 'FILE', text: 'private key of the client certificate' },
};

const DETAILS =
  'With --from-etcd, the command copies the keys and leases of a running etcd, compares both sides, and says when to switch. In this mode, --endpoints names the etcd ports of this store, and --timeout is 1m by default. See kvstore docs etcd-migration.';

export function withEtcdSource(fromFile: ClientCommand): ClientCommand {
  // `--progress` is the only option of a file import that also applies to an import from etcd.
  const fileOnlyOptions = Object.keys(fromFile.options ?? {}).filter((name) => name !== 'progress');
  return {
    ...fromFile,
    usage: '[FILE]',
    details: [fromFile.details, DETAILS].join('\n'),
    options: {
      ...fromFile.options,
      'from-etcd': {
        value: 'URL,…',
        text: 'reads from these members of an etcd cluster, in place of FILE',
        excludes: [...fileOnlyOptions, 'namespace'],
      },
      ...OPTIONS,
    },
    async run(session, given) {
      if (given.has('from-etcd')) {
        // The empty usage rejects all positional arguments.
        checkPositionals('', given.words);
        const { importFromEtcd } = await import('./import-from-etcd.ts');
        return importFromEtcd(session.output, given);
      }
      const stray = Object.keys(OPTIONS).find((name) => given.has(name));
      if (stray !== undefined) throw new UsageError(`--${stray} needs --from-etcd`);
      checkPositionals(fromFile.usage, given.words);
      return fromFile.run(session, given);
    },
  };
}
