/**
 * Reloads certificates when their files change, and registers them with `CertificatesInUse`.
 *
 * A new certificate may have one of two kinds of problem:
 * - A refusal keeps the old certificate in use. A valid certificate is never replaced by one that
 *   is expired or not yet valid. With `sharesAuthorities`, a certificate that a trusted CA has
 *   signed is also never replaced by one that none has signed.
 * - A mismatch (`mismatchOf`) only causes a warning, because the change may be intended.
 */
import { StartError } from '@kvstore/lifecycle';
import {
  type Certificates,
  CertificatesInUse,
  refusedReplacement,
  isSignedByOwnAuthority,
} from '@kvstore/outbound';
import { reloadOnChange, type ReloadOptions } from './file-reload.ts';

interface Options<Content> extends ReloadOptions<Content> {
  /** The section of the configuration that names the files. */
  readonly configSection: string;
  readonly certificatesOf: (content: Content) => Certificates;
  /** Whether peers verify this certificate against the same CAs that this process trusts. */
  readonly sharesAuthorities?: boolean;
  /**
   * Returns why peers will not accept a new certificate that has passed the checks here, if any
   * reason is known.
   */
  readonly mismatchOf?: (next: Content) => string | undefined;
}

export function reloadCertificatesOnChange<Content>(options: Options<Content>): void {
  const { configSection, certificatesOf, log, shutdown } = options;
  let inUse = certificatesOf(options.first);
  let mismatch: string | undefined;
  // Returns why `next` must not replace the certificates in use, or undefined if it may.
  const refusalOf = (next: Certificates): string | undefined => {
    // A certificate's "own authority" is any CA that was loaded with it. If peers trust the same
    // CAs, this check predicts whether they accept the certificate.
    const isAcceptedByPeers = options.sharesAuthorities === true && isSignedByOwnAuthority(inUse);
    if (isAcceptedByPeers && !isSignedByOwnAuthority(next)) {
      return `no authority of ${configSection}.ca_file has signed the certificate`;
    }
    // Refuses to replace a valid certificate by one that is expired or not yet valid.
    return refusedReplacement(inUse, next, Date.now());
  };
  // Start polling the files. The returned function reports why they are currently unusable, if they
  // are.
  const getReloadFault = reloadOnChange({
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
    // Runs only on the main thread, so a mismatch is logged once.
    onAppliedByAllThreads(next) {
      options.onAppliedByAllThreads?.(next);
      const remedy =
        "restore this machine's certificate, or restart the process if the change is intended";
      if (mismatch !== undefined) log.event('warn', mismatch, { remedy });
    },
  });
  const unregister = CertificatesInUse.forLogger(log).add(configSection, {
    current: () => inUse,
    fault: getReloadFault,
    mismatchReason: () => mismatch,
  });
  shutdown.add('certificates', async () => unregister());
}
