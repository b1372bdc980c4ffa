/**
 * Reads the configuration. The sources, from highest to lowest precedence, are flags, `KVSTORE_`
 * variables, `kvstore.yaml` and defaults. For tracing, `OTEL_` variables come just before the
 * defaults. If `host` or `node_id` is not set, its default may come from the container image or
 * from `peers`.
 *
 * For a secret, a flag or YAML key names a file. In the environment, `KVSTORE_X` holds the secret
 * itself, and `KVSTORE_X_FILE` names a file.
 *
 * An unknown flag, variable or key is an error that suggests the nearest name. An invalid value is
 * an error too. Only the variables that Kubernetes sets for each Service ("service links") are
 * tolerated as unknown names. All inputs come in through `ConfigSources`, so that tests can control
 * them; nothing is read when this module is imported.
 */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { type FeatureOptions, Invalid, type OptionRow, path as pathType } from '@kvstore/options';
import { DecodeError, decodeText, parseHostPort } from '@kvstore/std';
import {
  type Arguments,
  asksForHelp,
  checkPositionals,
  nearestHint,
  readArguments,
  UsageError,
} from './arguments.ts';
import {
  type Config,
  type ConfigField,
  configTable,
  flagOf,
  flatKeyOf,
  variableOf,
  variablesKnownElsewhere,
  yamlPath,
} from './config-table.ts';
import { type OtelSettings, readOtelSettings } from './otel/tracing-options.ts';
import { type PathSources, pathValue } from './path-value.ts';
import { refuseRemovedOption } from './removed-options.ts';
import { decodeSecret } from './secret-file.ts';
import { isServiceLinkVariable, serviceLinkFault } from './service-links.ts';
import { refuseUnusedFlags } from './unused-flags.ts';
import type { ValueFault } from './value-fault.ts';
import { yamlLeaves } from './yaml-leaves.ts';

export interface ConfigSources extends PathSources {
  /** Arguments after the script's name. */
  readonly argv: readonly string[];
  /** Undefined when there is no such file; throws when it cannot be read. */
  readFile(path: string): Uint8Array | undefined;
}

export type ConfigOutcome<Values = unknown> =
  | {
      readonly kind: 'config';
      readonly config: Config & Values;
      /** The options that were set explicitly, even to their default. */
      readonly set: ReadonlySet<ConfigField>;
      readonly otel: OtelSettings;
      /** The path of each secret that was read from a file. */
      readonly secretFiles: ReadonlyMap<ConfigField, string>;
      /** The system-wide file, if it was read. */
      readonly systemFile?: string;
    }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' };

/** A value and where it was written, for error messages. */
interface Setting {
  readonly value: unknown;
  readonly origin: string;
  /** The file that holds a secret. */
  readonly path?: string;
}

type Settings = Map<ConfigField, Setting>;

/**
 * A row of the option table. The fields of features are also cast to `ConfigField`, although that
 * type lists only the core's fields.
 */
type TableEntry = [field: ConfigField, option: OptionRow<unknown>];

const SYSTEM_FILE = '/etc/kvstore/kvstore.yaml';
/** The first file that exists is read. */
const DEFAULT_FILES = ['kvstore.yaml', SYSTEM_FILE];
const MASTER_KEY_FIELDS = ['encryptionKeyFile', 'encryptionVaultKey', 'encryptionKmsKey'] as const;

export function processSources(): ConfigSources {
  const argv = process.argv.slice(2);
  return { argv, env: process.env, readFile: readIfPresent, exists: existsSync };
}

/** Throws `StartError` with code CONFIGURATION and a one-line message that says what to correct. */
export async function loadConfig<Values>(
  features: FeatureOptions<Values>,
  sources: ConfigSources,
): Promise<ConfigOutcome<Values>> {
  const table = Object.entries(configTable(features)) as TableEntry[];
  const flags = readFlags(sources, table);
  if (flags.kind !== 'flags') return flags;
  const environmentSettings = readEnvironment(sources, table);
  const explicitPath = configPath(sources, flags.configPath);
  const found = findConfigFile(sources, explicitPath);
  const fileSettings = found && (await readFileSettings(sources, found, table));
  dropOverriddenMasterKeys([flags.settings, environmentSettings, fileSettings]);
  const values: Partial<Record<ConfigField, unknown>> = {};
  const explicitFields = new Set<ConfigField>();
  const secretFiles = new Map<ConfigField, string>();
  for (const [field, option] of table) {
    const setting =
      flags.settings.get(field) ?? environmentSettings.get(field) ?? fileSettings?.get(field);
    if (setting !== undefined) {
      values[field] = parseSetting(option, setting, sources);
      explicitFields.add(field);
      if (setting.path !== undefined) secretFiles.set(field, setting.path);
    } else if (option.default !== undefined) {
      values[field] = parseSetting(
        option,
        { value: option.default, origin: 'the default' },
        sources,
      );
    } else values[field] = undefined;
  }
  // The entry point of the container image sets `KV_DEFAULT_HOST` for the command `kvstore start`.
  if (!explicitFields.has('host')) values.host = sources.env['KV_DEFAULT_HOST'] ?? values.host;
  if (!explicitFields.has('nodeId')) values.nodeId = nodeAtOwnAddress(values as Config);
  const isSystemFile = explicitPath === undefined && found?.path === SYSTEM_FILE;
  // `config` is the same object as `values`, so the assignments to `values` below change it too.
  const config = values as Config & Values;
  const otel = readOtelSettings(config, explicitFields, sources);
  Object.assign(values, otel.options);
  refuseUnusedFlags(features, config, new Set(flags.settings.keys()));
  // Clear the endpoint only after `refuseUnusedFlags`, which would otherwise refuse the tracing
  // flags as unused.
  if (otel.isDisabled) values.tracingEndpoint = undefined;
  return {
    kind: 'config',
    config,
    set: explicitFields,
    otel,
    secretFiles,
    ...(isSystemFile && { systemFile: SYSTEM_FILE }),
  };
}

/**
 * The options that name the master key are alternatives, so each of them overrides all of them in
 * the sources of lower precedence. `sources` begins with the highest.
 */
function dropOverriddenMasterKeys(sources: readonly (Settings | undefined)[]): void {
  const withKey = sources.filter((each) => MASTER_KEY_FIELDS.some((field) => each?.has(field)));
  for (const overridden of withKey.slice(1)) {
    for (const field of MASTER_KEY_FIELDS) overridden?.delete(field);
  }
}

/**
 * Finds this node's id by its address in `peers`, so that nodes can share their whole
 * configuration, as the pods of a StatefulSet do.
 */
function nodeAtOwnAddress({ nodeId, peers, linkAddress }: Config): string {
  if (peers === undefined || linkAddress === undefined) return nodeId;
  const namesAndAddresses = peers.map((each) => each.split('='));
  const own = namesAndAddresses.filter(
    ([, address = '']) => parseHostPort(address)?.host === linkAddress,
  );
  const name = own[0]?.[0];
  if (name !== undefined && own.length === 1) return name;
  throw new StartError(
    'CONFIGURATION',
    `peers has ${own.length === 0 ? 'no node' : 'several nodes'} at link_address ${linkAddress}`,
    'List this node in peers, or set node_id.',
  );
}

/** Returns undefined if no file is named. A default file is then used, if one exists. */
function configPath(sources: ConfigSources, flag: string | undefined): string | undefined {
  if (flag !== undefined) return expandPath(flag, 'flag --config', sources);
  const variable = sources.env['KVSTORE_CONFIG'] ?? '';
  return variable === '' ? undefined : expandPath(variable, 'KVSTORE_CONFIG', sources);
}

function expandPath(value: string, origin: string, sources: ConfigSources): string {
  const path = pathValue(value, origin, sources);
  if (typeof path !== 'string') throw startError(path);
  return path;
}

function parseSetting(
  option: OptionRow<unknown>,
  setting: Setting,
  sources: ConfigSources,
): unknown {
  const value = option.type.read(setting.value);
  if (!(value instanceof Invalid)) {
    return option.type === pathType ? expandPath(String(value), setting.origin, sources) : value;
  }
  // The name of a service link can collide with that of an option.
  const linkFault = serviceLinkFault(setting.origin, String(setting.value));
  if (linkFault !== undefined) throw startError(linkFault);
  const given = JSON.stringify(setting.value);
  // A URL may contain a password.
  const isSecret = option.secret || (option.type.label.startsWith('url') && given.includes('@'));
  const shown = isSecret ? 'an invalid value' : `the value ${given}`;
  throw configurationError(`${setting.origin} has ${shown}: ${value.reason}`);
}

type Flags =
  | { readonly kind: 'flags'; readonly settings: Settings; readonly configPath: string | undefined }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' };

function readFlags(sources: ConfigSources, table: readonly TableEntry[]): Flags {
  const byName = new Map(
    table.map(([field, option]) => [flagOf(option).slice(2), { field, option }]),
  );
  const options = {
    ...Object.fromEntries([...byName.keys(), 'config'].map((name) => [name, { value: 'VALUE' }])),
    help: { short: 'h' },
    version: {},
  };
  if (asksForHelp(sources.argv, options)) return { kind: 'help' };
  let given: Arguments;
  try {
    given = readArguments(sources.argv, options);
    // The empty usage refuses any positional argument.
    checkPositionals('', given.words);
  } catch (error) {
    for (const word of sources.argv.filter((each) => each.startsWith('--')))
      refuseRemovedOption(word.replace(/=.*/s, ''));
    throw error instanceof UsageError ? configurationError(error.message) : error;
  }
  if (given.has('version')) return { kind: 'version' };
  const settings: Settings = new Map();
  for (const [name, { field, option }] of byName) {
    const value = given.text(name);
    if (value !== undefined)
      settings.set(field, settingOf(sources, [field, option], value, `flag --${name}`));
  }
  return { kind: 'flags', settings, configPath: given.text('config') };
}

/** An empty variable counts as unset, because orchestrators pass unset values that way. */
function readEnvironment(sources: ConfigSources, table: readonly TableEntry[]): Settings {
  const settings: Settings = new Map();
  const known = new Set<string>();
  for (const [field, option] of table) {
    const variable = variableOf(option);
    known.add(variable);
    const value = sources.env[variable];
    if (value !== undefined && value !== '') settings.set(field, { value, origin: variable });
    if (!option.secret) continue;
    const fileVariable = `${variable}_FILE`;
    known.add(fileVariable);
    const path = sources.env[fileVariable];
    if (path === undefined || path === '') continue;
    if (settings.has(field))
      throw configurationError(`both ${variable} and ${fileVariable} are set`);
    settings.set(field, readSecret(sources, field, path, fileVariable));
  }
  for (const variable of variablesKnownElsewhere) known.add(variable);
  for (const [variable, value] of Object.entries(sources.env)) {
    if (!variable.startsWith('KVSTORE_') || known.has(variable)) continue;
    if (isServiceLinkVariable(variable, value ?? '')) continue;
    refuseRemovedOption(variable);
    throw unknownNameError('environment variable', variable, known);
  }
  return settings;
}

interface ConfigFile {
  readonly path: string;
  readonly content: string;
}

function findConfigFile(
  sources: ConfigSources,
  explicitPath: string | undefined,
): ConfigFile | undefined {
  for (const path of explicitPath === undefined ? DEFAULT_FILES : [explicitPath]) {
    const content = readFile(sources, path, decodeText);
    if (content !== undefined) return { path, content };
  }
  if (explicitPath === undefined) return undefined;
  throw configurationError(`there is no configuration file ${explicitPath}`);
}

async function readFileSettings(
  sources: ConfigSources,
  { path, content }: ConfigFile,
  table: readonly TableEntry[],
): Promise<Settings> {
  const settings: Settings = new Map();
  // An option of a section may also have the flat name that messages use, such as `backup_folder`.
  const byYamlPath = new Map(
    table.flatMap(([field, option]) =>
      [flatKeyOf(option), yamlPath(option)].map((key) => [key, { field, option }] as const),
    ),
  );
  const sections = new Set(table.map(([, option]) => option.section));
  for (const [key, value] of await yamlLeaves(content, path, sections)) {
    const found = byYamlPath.get(key);
    if (found === undefined) {
      refuseRemovedOption(key, `${key} in ${path}`);
      throw unknownKeyError(path, key, table);
    }
    const { field, option } = found;
    if (settings.has(field))
      throw configurationError(`${path} has both ${flatKeyOf(option)} and ${yamlPath(option)}`);
    settings.set(field, settingOf(sources, [field, option], value, `${key} in ${path}`));
  }
  return settings;
}

/** For a secret, the flag or YAML key holds a file path. For other options it holds the value itself. */
function settingOf(
  sources: ConfigSources,
  [field, option]: TableEntry,
  value: unknown,
  origin: string,
): Setting {
  return option.secret ? readSecret(sources, field, String(value), origin) : { value, origin };
}

function readSecret(
  sources: ConfigSources,
  field: ConfigField,
  value: string,
  origin: string,
): Setting {
  const path = expandPath(value, origin, sources);
  const content = readFile(sources, path, (bytes) => decodeSecret(field, bytes));
  if (content === undefined)
    throw configurationError(`${origin} names ${path}, which does not exist`);
  return { value: content, origin: `${origin} (${path})`, path };
}

function readFile(
  sources: ConfigSources,
  path: string,
  decode: (bytes: Uint8Array) => string,
): string | undefined {
  try {
    const bytes = sources.readFile(path);
    return bytes && decode(bytes);
  } catch (error) {
    if (error instanceof DecodeError) throw configurationError(`${path}: ${error.message}`, error);
    const reason = errorCode(error) ?? 'unknown error';
    throw configurationError(`cannot read ${path} (${reason})`, error);
  }
}

function readIfPresent(path: string): Uint8Array | undefined {
  try {
    return readFileSync(resolve(path));
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function unknownKeyError(path: string, key: string, table: readonly TableEntry[]): StartError {
  const options = table.map(([, option]) => option);
  if (!options.some((option) => option.secret && option.key === key))
    return unknownNameError(
      `key of ${path}`,
      key,
      new Set(options.flatMap((option) => [yamlPath(option), flatKeyOf(option)])),
    );
  return configurationError(
    `${key} in ${path} is a secret: put it into a file, and name that in ${key}_file`,
  );
}

function unknownNameError(what: string, given: string, known: Iterable<string>): StartError {
  return configurationError(`unknown ${what} "${given}"${nearestHint(given, [...known])}`);
}

function startError({ message, remedy }: ValueFault): StartError {
  return new StartError('CONFIGURATION', message, remedy);
}

function configurationError(message: string, cause?: unknown): StartError {
  return new StartError('CONFIGURATION', message, 'See --help for the options.', cause);
}
