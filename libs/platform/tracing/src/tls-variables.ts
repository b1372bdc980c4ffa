/** Loads the TLS files specified by the `OTEL_EXPORTER_OTLP_*` environment variables. */
import {
  type ReadFile,
  type ReadTls,
  reloadingTlsFiles,
  type ReloadLog,
  type TlsFiles,
} from '@kvstore/outbound';

/** Throws if a file cannot be read. */
export function tlsOfVariables(env: NodeJS.ProcessEnv, log: ReloadLog): ReadTls {
  return reloadingTlsFiles((read) => readFiles(env, read), 'tracing', log);
}

function readFiles(env: NodeJS.ProcessEnv, read: ReadFile): TlsFiles {
  const [ca, cert, key] = ['CERTIFICATE', 'CLIENT_CERTIFICATE', 'CLIENT_KEY'].map((name) => {
    const path = env[`OTEL_EXPORTER_OTLP_TRACES_${name}`] ?? env[`OTEL_EXPORTER_OTLP_${name}`];
    return path === undefined ? undefined : read(path);
  });
  return { ca, cert, key };
}
