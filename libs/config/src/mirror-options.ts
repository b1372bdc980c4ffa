/** Which options of mirrors go together. */
import { manualPage } from '@kvstore/std';
import type { Config } from './config-table.ts';

/** Why they cannot be used. Undefined: they can. */
export function mirrorFault(config: Config): { message: string; remedy: string } | undefined {
  const { follow, followNamespace, prefix, mirrorPeer, mirrorTokenFile, mirrorUser } = config;
  const { mirrorPasswordFile, mirrorCaFile, mirrorCertFile, mirrorKeyFile } = config;
  const fault = (message: string, remedy = `See ${manualPage('operate/regions')}.`) => ({
    message,
    remedy,
  });
  if (follow && mirrorPeer) {
    return fault('follow makes an edge, and mirror.peer a region', 'Set only one of them.');
  }
  if (!follow && (prefix ?? followNamespace) !== undefined) {
    return fault('prefix and follow_namespace have no effect without follow', 'Add --follow URL.');
  }
  const credentials = [mirrorTokenFile, mirrorUser, mirrorCaFile, mirrorCertFile];
  if (!follow && !mirrorPeer && credentials.some((each) => each !== undefined)) {
    return fault('the options under mirror have no effect without mirror.peer or follow');
  }
  if ((mirrorUser === undefined) !== (mirrorPasswordFile === undefined)) {
    return fault('mirror.user and mirror.password_file are needed together');
  }
  if ((mirrorCertFile === undefined) !== (mirrorKeyFile === undefined)) {
    return fault('mirror.cert_file and mirror.key_file are needed together');
  }
  return mirrorUser !== undefined && mirrorTokenFile !== undefined
    ? fault('mirror.token_file and mirror.user are two ways to log in', 'Set only one of them.')
    : undefined;
}
