/**
 * Fills the `tracing.*` options from OpenTelemetry's standard variables (ADR 24).
 *
 * Invariants
 *   1. An option that is set explicitly wins. Only `OTEL_SDK_DISABLED` overrides it.
 *   2. Without an endpoint nothing is traced: the standard's default, localhost, does not apply.
 *   3. Each variable takes effect or is named in a warning, unless a variable turns tracing off.
 */
import { oneOf, optionType, receiverUrl } from '@kvstore/options';
import { type Config, type ConfigField, CORE_OPTIONS } from '../config-table.ts';
import type { PathSources } from '../path-value.ts';
import {
  caseInsensitive,
  OtelVariables,
  type OtelWarning,
  type Variable,
} from './otel-variables.ts';
import { takeSdkVariables } from './sdk-variables.ts';

/** The server to which traces are sent. */
type Receiver = Pick<Config, 'tracingEndpoint' | 'tracingProtocol'>;
type Sampling = Pick<Config, 'tracingSampleRate' | 'tracingParentBased'>;

export interface OtelSettings {
  readonly options: Partial<Receiver & Sampling>;
  /** True if a variable disables tracing, regardless of `options`. */
  readonly isDisabled: boolean;
  /** The variables that the export thread may see. */
  readonly sdkVariables: Readonly<Record<string, string>>;
  readonly warnings: readonly OtelWarning[];
}

const BOOLEAN = caseInsensitive(oneOf(['true', 'false']));
const PROTOCOL = caseInsensitive(CORE_OPTIONS.tracingProtocol.type);
const SAMPLER = caseInsensitive(
  oneOf([
    'always_on',
    'always_off',
    'traceidratio',
    'parentbased_always_on',
    'parentbased_always_off',
    'parentbased_traceidratio',
  ]),
);
const RATIO = optionType('number', 'a number from 0 to 1', (value) =>
  Number(value) >= 0 && Number(value) <= 1 ? Number(value) : undefined,
);
const SET_ONLY_ONE_REMEDY = 'set only one of them';

/**
 * Reads the tracing settings from the environment. Each step takes the variables that it handles
 * out of `variables`, so that a warning can name those left over. `takeOtlp('X')` takes both
 * `OTEL_EXPORTER_OTLP_TRACES_X` and `OTEL_EXPORTER_OTLP_X`, and prefers the first.
 */
export function readOtelSettings(
  config: Config,
  explicitOptions: ReadonlySet<ConfigField>,
  sources: PathSources,
): OtelSettings {
  const variables = new OtelVariables(sources.env);
  const { warnings } = variables;
  const isDisabled =
    isSdkDisabled(variables, explicitOptions) || !selectsOtlp(variables, explicitOptions);
  const hasEndpoint = explicitOptions.has('tracingEndpoint') || variables.hasOtlp('ENDPOINT');
  // The endpoint is returned even if tracing is disabled. Otherwise the caller would reject any
  // tracing flags for lack of an endpoint. The caller clears the endpoint after that check.
  const receiver = hasEndpoint ? takeReceiver(variables, config, explicitOptions) : undefined;
  if (isDisabled) {
    return { options: receiver ?? {}, isDisabled, sdkVariables: {}, warnings };
  }
  if (receiver?.tracingEndpoint === undefined) {
    variables.warnIgnored(
      variables.takeRest(),
      'tracing is off without an endpoint',
      'set tracing.endpoint or OTEL_EXPORTER_OTLP_ENDPOINT, or OTEL_SDK_DISABLED=true',
    );
    return { options: {}, isDisabled, sdkVariables: {}, warnings };
  }
  const sampling = takeSampling(variables, explicitOptions);
  const sdkVariables = takeSdkVariables(variables, receiver.tracingEndpoint, sources);
  return { options: { ...receiver, ...sampling }, isDisabled, sdkVariables, warnings };
}

function isSdkDisabled(
  variables: OtelVariables,
  explicitOptions: ReadonlySet<ConfigField>,
): boolean {
  const isDisabled = variables.parse(variables.take('OTEL_SDK_DISABLED'), BOOLEAN) === 'true';
  if (isDisabled && explicitOptions.has('tracingEndpoint')) {
    variables.warnings.push({
      message: 'tracing.endpoint has no effect',
      cause: 'OTEL_SDK_DISABLED is true',
      remedy: SET_ONLY_ONE_REMEDY,
    });
  }
  return isDisabled;
}

/** Whether `OTEL_TRACES_EXPORTER`, a comma-separated list, lets traces be exported by OTLP. */
function selectsOtlp(variables: OtelVariables, explicitOptions: ReadonlySet<ConfigField>): boolean {
  const value = variables.peek('OTEL_TRACES_EXPORTER')?.toLowerCase() ?? 'otlp';
  // Leave the variable in `variables`, so that it is named in the warning if there is no endpoint.
  if (value === 'otlp') return true;
  const variable = variables.take('OTEL_TRACES_EXPORTER');
  if (explicitOptions.has('tracingEndpoint')) {
    variables.warnIgnored([variable], 'tracing.endpoint takes precedence', SET_ONLY_ONE_REMEDY);
    return true;
  }
  if (value === 'none') return false;
  variables.warnings.push({
    message: 'OTEL_TRACES_EXPORTER names an exporter that is not started',
    cause: 'traces are exported only by OTLP',
    remedy: 'set it to otlp or none',
  });
  return value.split(/\s*,\s*/).includes('otlp');
}

function takeReceiver(
  variables: OtelVariables,
  config: Config,
  explicitOptions: ReadonlySet<ConfigField>,
): Receiver {
  const endpoint = variables.takeOtlp('ENDPOINT');
  const protocol = variables.takeOtlp('PROTOCOL');
  let { tracingEndpoint, tracingProtocol } = config;
  if (tracingEndpoint !== undefined && endpoint !== undefined) {
    // Ignore the protocol variable too, because it describes the ignored endpoint.
    variables.warnIgnored(
      [endpoint, protocol],
      'tracing.endpoint takes precedence',
      SET_ONLY_ONE_REMEDY,
    );
    if (variables.hasOtlp('HEADERS')) {
      // The headers are kept, because they are the only way to authenticate to tracing.endpoint.
      variables.warnings.push({
        message: 'the headers of the OTLP variables are sent to tracing.endpoint',
        cause: `it takes precedence over ${endpoint.name}`,
        remedy: 'unset them if they hold credentials for the other receiver',
      });
    }
    return { tracingEndpoint, tracingProtocol };
  }
  if (explicitOptions.has('tracingProtocol')) {
    variables.warnIgnored([protocol], 'tracing.protocol takes precedence', SET_ONLY_ONE_REMEDY);
  } else {
    tracingProtocol = variables.parse(protocol, PROTOCOL) ?? tracingProtocol;
  }
  if (endpoint !== undefined) {
    const urlOf = tracingProtocol === 'grpc' ? grpcUrl : httpUrl;
    tracingEndpoint = urlOf(variables, endpoint);
  }
  return { tracingEndpoint, tracingProtocol };
}

/** A gRPC endpoint may be `host:port`, which means TLS unless `…_INSECURE` is true. */
function grpcUrl(variables: OtelVariables, endpoint: Variable): string | undefined {
  if (endpoint.value.includes('://')) return variables.parse(endpoint, receiverUrl);
  const isInsecure = variables.parse(variables.takeOtlp('INSECURE'), BOOLEAN) === 'true';
  const value = `${isInsecure ? 'http' : 'https'}://${endpoint.value}`;
  return variables.parse({ name: endpoint.name, value }, receiverUrl);
}

/**
 * `OTEL_EXPORTER_OTLP_ENDPOINT` is a base URL, to which `/v1/traces` is appended.
 * `OTEL_EXPORTER_OTLP_TRACES_ENDPOINT` is taken as given, like `tracing.endpoint`.
 */
function httpUrl(variables: OtelVariables, endpoint: Variable): string | undefined {
  const configured = variables.parse(endpoint, receiverUrl);
  if (configured === undefined || endpoint.name.includes('_TRACES_')) return configured;
  const url = new URL(configured);
  url.pathname = url.pathname.replace(/\/?$/, '/v1/traces');
  return url.href;
}

function takeSampling(
  variables: OtelVariables,
  explicitOptions: ReadonlySet<ConfigField>,
): Sampling | undefined {
  const configured = variables.take('OTEL_TRACES_SAMPLER');
  const samplerArgument = variables.take('OTEL_TRACES_SAMPLER_ARG');
  if (explicitOptions.has('tracingSampleRate') || explicitOptions.has('tracingParentBased')) {
    const cause = 'tracing.sample_rate and tracing.parent_based take precedence';
    variables.warnIgnored(
      [configured, samplerArgument],
      cause,
      'use either the options or the variables',
    );
    return undefined;
  }
  // If `OTEL_TRACES_SAMPLER_ARG` is set without a sampler, it is the rate of the store's default
  // sampler, `parentbased_traceidratio`.
  const impliedSampler = samplerArgument === undefined ? undefined : 'parentbased_traceidratio';
  const sampler = variables.parse(configured, SAMPLER) ?? impliedSampler;
  if (sampler === undefined) return undefined;
  const tracingParentBased = sampler.startsWith('parentbased_') ? 'true' : 'false';
  if (!sampler.endsWith('traceidratio')) {
    variables.warnIgnored(
      [samplerArgument],
      `the sampler ${sampler} does not accept an argument`,
      'unset it',
    );
    return { tracingParentBased, tracingSampleRate: sampler.endsWith('_on') ? 1 : 0 };
  }
  // A missing ratio means 1, as the OpenTelemetry standard says. An invalid ratio falls back to the
  // store's default rate instead, so that a typo does not trace every request.
  const ratio = samplerArgument === undefined ? 1 : variables.parse(samplerArgument, RATIO);
  const tracingSampleRate = ratio ?? Number(CORE_OPTIONS.tracingSampleRate.default);
  return { tracingParentBased, tracingSampleRate };
}
