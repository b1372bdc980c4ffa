/**
 * Reloads certificates when their files change, and registers them with `CertificatesInUse`. A
 * valid certificate is never replaced by an expired or not yet valid one.
 */
import { StartError } from '@kvstore/lifecycle';
import {
  type Certificates,
  CertificatesInUse,
  refusedReplacement,
  trustsItself,
} from '@kvstore/outbound';
import { reloadOnChange, type FollowOptions } from './file-reload.ts';

interface Options<Content> extends FollowOptions<Content> {
  /** The section of the configuration that names the files. */
  readonly owner: string;
  readonly certificatesOf: (content: Content) => Certificates;
  /** Whether peers verify this certificate against the same CAs that this process trusts. */
  readonly sharesAuthorities?: boolean;
  /**
   * Returns why peers will refuse a new certificate, if they will. A mismatch only causes a
   * warning, because the change may be intended.
   */
  readonly mismatchOf?: (next: Content) => string | undefined;
}

export function followCertificates<Content>(options: Options<Content>): void {
  const { owner, certificatesOf, log, shutdown } = options;
  let inUse = certificatesOf(options.first);
  let mismatch: string | undefined;
  // Returns why `next` must not replace the certificates in use, if there is a reason.
  // `trustsItself` checks a certificate against the CAs that were loaded with it.
  const refusalOf = (next: Certificates): string | undefined =>
    options.sharesAuthorities === true && trustsItself(inUse) && !trustsItself(next)
      ? `no authority of ${owner}.ca_file has signed the certificate`
      : refusedReplacement(inUse, next, Date.now());
  const fault = reloadOnChange({
    ...options,
    async read() {
      const next = await options.read();
      const refusal = refusalOf(certificatesOf(next));
      if (refusal === undefined) return next;
      throw new StartError(
        'CONFIGURATION',
        refusal,
        'Correct the files, or the clock of this machine.',
      );
    },
    onChange(next) {
      inUse = certificatesOf(next);
      mismatch = options.mismatchOf?.(next);
      options.onChange(next);
    },
    onAppliedByAllThreads(next) {
      options.onAppliedByAllThreads?.(next);
      const remedy =
        "restore this machine's certificate, or restart the process if the change is intended";
      if (mismatch !== undefined) log.event('warn', mismatch, { remedy });
    },
  });
  const remove = CertificatesInUse.of(log).add(owner, {
    current: () => inUse,
    fault,
    mismatchReason: () => mismatch,
  });
  shutdown.add('certificates', async () => remove());
}
