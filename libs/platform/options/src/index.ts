/**
 * options: declaring configuration options and parsing their values. Used by `config` and by the
 * features.
 */
export type { FeatureOptions, OptionRows, OptionTopic, OptionValues } from './feature-options.ts';
export { HOST_EXPECTED, hostValue } from './host-value.ts';
export {
  badgerRow,
  GiB,
  KiB,
  MiB,
  optionalRow,
  type DefaultedRow,
  type OptionRow,
  row,
  secretRow,
  within,
} from './option-row.ts';
export {
  alwaysTrue,
  auditEvents,
  byteSize,
  CIPHER_SUITES,
  cipherSuites,
  documents,
  duration,
  gatewayUrls,
  host,
  integer,
  interval,
  Invalid,
  keyPrefix,
  listType,
  masterKeys,
  name,
  names,
  namespace,
  natsUrls,
  networks,
  oneOf,
  optionType,
  type OptionType,
  origins,
  path,
  peers,
  period,
  port,
  proxyHeaders,
  receiverUrl,
  secretOrNone,
  share,
  text,
  texts,
} from './option-type.ts';
export { parseByteSize, parseDuration, parseTime } from './units.ts';
