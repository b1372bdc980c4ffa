/**
 * Selects the `OTEL_*` variables that the export thread reads itself, and warns of the remaining
 * ones, unless their values are harmless. The selected variables are validated here because the SDK
 * drops some invalid values silently, and reports others without naming the variable.
 */
import { integer, oneOf, type OptionType, optionType, text } from '@kvstore/options';
import { manualPage } from '@kvstore/std';
import type { PathSources } from '../path-value.ts';
import {
  caseInsensitive,
  type OtelVariables,
  otlpVariableNames,
  type Variable,
} from './otel-variables.ts';

/** The longest delay of a timer. */
const INT32_MAX = 2 ** 31 - 1;
const POSITIVE = integer('integer', 1, INT32_MAX);
const NON_NEGATIVE = integer('integer', 0, INT32_MAX);
const ATTRIBUTE_LENGTH_MAX = 255;
const ATTRIBUTES = optionType(
  'attributes',
  `key=value pairs, comma-separated and percent-encoded, each part of at most ${ATTRIBUTE_LENGTH_MAX} characters`,
  (value) => (entriesOf(value).every(isAttribute) ? value : undefined),
);

const SDK_VARIABLE_TYPES: Readonly<Record<string, OptionType<string | number>>> = {
  OTEL_SERVICE_NAME: text('name'),
  OTEL_RESOURCE_ATTRIBUTES: ATTRIBUTES,
  OTEL_BSP_SCHEDULE_DELAY: NON_NEGATIVE,
  OTEL_BSP_EXPORT_TIMEOUT: POSITIVE,
  OTEL_BSP_MAX_QUEUE_SIZE: POSITIVE,
  OTEL_BSP_MAX_EXPORT_BATCH_SIZE: POSITIVE,
  OTEL_ATTRIBUTE_COUNT_LIMIT: NON_NEGATIVE,
  OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT: POSITIVE,
  OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT: NON_NEGATIVE,
  OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT: POSITIVE,
};

/** For each variable, the values that describe what the store does anyway, and so need no warning. */
const HARMLESS_VALUES: Readonly<Record<string, RegExp>> = {
  OTEL_TRACES_EXPORTER: /^otlp$/i,
  OTEL_METRICS_EXPORTER: /^none$/i,
  OTEL_LOGS_EXPORTER: /^none$/i,
  OTEL_PROPAGATORS: /^tracecontext(, *baggage)?$/i,
  OTEL_NODE_RESOURCE_DETECTORS: /^env$/i,
};

/**
 * Consumes all remaining `variables`. Returns the valid ones that the SDK supports, by name, and
 * adds warnings about the others.
 */
export function takeSdkVariables(
  variables: OtelVariables,
  endpoint: string,
  sources: PathSources,
): Readonly<Record<string, string>> {
  const accepted: Record<string, string> = {};
  const accept = (variable: Variable | undefined, type: OptionType<string | number>): void => {
    const value = variables.parse(variable, type);
    if (variable !== undefined && value !== undefined) accepted[variable.name] = String(value);
  };
  for (const [name, type] of Object.entries(SDK_VARIABLE_TYPES)) accept(variables.take(name), type);
  // Each setting of the OTLP exporter has two variables: one for all signals, and one for traces.
  // `takeOtlp` consumes both, and prefers the one for traces.
  accept(variables.takeOtlp('TIMEOUT'), POSITIVE);
  accept(variables.takeOtlp('COMPRESSION'), caseInsensitive(oneOf(['gzip', 'none'])));
  const file = optionType('path', 'a file that exists', (path) =>
    sources.exists(path) ? path : undefined,
  );
  for (const variable of takeTlsFiles(variables, endpoint)) accept(variable, file);
  // For headers, pass on both variables, because the SDK merges the two lists.
  for (const name of otlpVariableNames('HEADERS')) {
    const headers = takeHeaders(variables, name);
    if (headers.length > 0) accepted[name] = headers.join();
  }
  variables.warnIgnored(
    variables.takeRest().filter(({ name, value }) => HARMLESS_VALUES[name]?.test(value) !== true),
    'not supported: the store uses OpenTelemetry only to export traces by OTLP',
    `see ${manualPage('reference/monitoring-rules')} for the supported variables`,
  );
  return accepted;
}

/**
 * Returns the variables that name certificate and key files, and warns about TLS settings that
 * cannot apply to `endpoint`.
 */
function takeTlsFiles(
  variables: OtelVariables,
  endpoint: string,
): readonly (Variable | undefined)[] {
  const isPlain = new URL(endpoint).protocol === 'http:';
  const insecure = variables.takeOtlp('INSECURE');
  // The `INSECURE` variable has no effect, so warn if it disagrees with the endpoint's scheme.
  // `warnIgnored` skips variables that are not set.
  if (insecure?.value.toLowerCase() !== String(isPlain)) {
    variables.warnIgnored(
      [insecure],
      'the scheme of the endpoint determines whether TLS is used',
      'change the scheme',
    );
  }
  const authority = variables.takeOtlp('CERTIFICATE');
  const clientFiles = [variables.takeOtlp('CLIENT_CERTIFICATE'), variables.takeOtlp('CLIENT_KEY')];
  if (isPlain) {
    variables.warnIgnored(
      [authority, ...clientFiles],
      'the endpoint has no TLS',
      'use an https:// endpoint',
    );
    return [];
  }
  const hasCertificateAndKey = clientFiles.every((file) => file !== undefined);
  if (hasCertificateAndKey) return [authority, ...clientFiles];
  variables.warnIgnored(
    clientFiles,
    'a client certificate and its key must be set together',
    'set both',
  );
  return [authority];
}

/** Returns the valid `name=value` entries of a list of headers, and warns about the others. */
function takeHeaders(variables: OtelVariables, name: string): readonly string[] {
  const entries = entriesOf(variables.take(name)?.value ?? '');
  for (const [index, entry] of entries.entries()) {
    if (isHeader(entry)) continue;
    variables.warnings.push({
      message: `entry ${index + 1} of ${name} has no effect`,
      cause: 'expected name=value, with a percent-encoded value of printable ASCII',
      remedy: 'correct the entry',
    });
  }
  // Escape semicolons, because the SDK would cut a value at the first one.
  return entries.filter(isHeader).map((entry) => entry.replaceAll(';', '%3B'));
}

function entriesOf(list: string): readonly string[] {
  return list
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '');
}

function isHeader(entry: string): boolean {
  const [, value = ''] = /^[\w!#$&'*+.^`|~-]+ *=(.+)$/.exec(entry) ?? [];
  return /^[ -~]+$/.test(percentDecoded(value) ?? '');
}

function isAttribute(entry: string): boolean {
  const parts = entry.split('=').map((part) => percentDecoded(part.trim()));
  const fits = (part?: string): boolean =>
    part !== undefined && part.length <= ATTRIBUTE_LENGTH_MAX;
  return parts.length === 2 && parts[0] !== '' && parts.every(fits);
}

function percentDecoded(encoded: string): string | undefined {
  try {
    return decodeURIComponent(encoded);
  } catch {
    return undefined;
  }
}
