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
  inSection,
} from './option-row.ts';
export {
  alwaysTrue,
  auditEvents,
  byteSize,
  CIPHER_SUITES,
  cipherSuites,
  mappingList,
  duration,
  gatewayUrls,
  host,
  integer,
  durationUpToOneDay,
  hostNames,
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
  durationFromOneSecond,
  port,
  proxyHeaders,
  receiverUrl,
  secretOrNone,
  fraction,
  text,
  textOrList,
  texts,
} from './option-type.ts';
export { parseByteSize } from './units.ts';
