import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { Invalid } from '@kvstore/options';
import { COMMON_FLAGS } from './common-flags.ts';
import { configHelp } from './config-help.ts';
import { configTable, CORE_OPTIONS, describeConfig } from './config-table.ts';

test('every default is a value that its own option accepts', () => {
  for (const option of Object.values(configTable(FEATURE_OPTIONS))) {
    if (option.default === undefined) continue;
    expect(option.type.read(option.default)).not.toBeInstanceOf(Invalid);
  }
});

test('without features, the topics hold exactly the options of the core', () => {
  expect(configTable({ ...FEATURE_OPTIONS, topics: [], portRows: {} })).toEqual(CORE_OPTIONS);
});

test('no two options share a flag, a variable or a path', () => {
  const described = describeConfig(FEATURE_OPTIONS);
  for (const name of ['flag', 'variable', 'yamlPath'] as const) {
    expect(new Set(described.map((option) => option[name])).size).toBe(described.length);
  }
});

const flagsIn = (...argv: string[]): readonly string[] =>
  configHelp(FEATURE_OPTIONS, 'start', 'kvstore', argv).match(/(?<=^ {2})--\S+/gm) ?? [];

test('each option is in exactly one topic', () => {
  const flags = describeConfig(FEATURE_OPTIONS).map(({ flag }) => flag);
  expect(flagsIn('--help', 'all').toSorted()).toEqual(flags.toSorted());
});

test('help shows the common options, those of a topic, or that there is no such topic', () => {
  expect(flagsIn('--help', '--http-port', '0')).toHaveLength(15);
  expect(flagsIn('-h', 'sinks')).toEqual(['--sink-destinations']);
  expect(configHelp(FEATURE_OPTIONS, 'start', 'kvstore', ['--help', 'ssl'])).toMatch(
    /no topic "ssl"[^]*^ {2}tls /m,
  );
});

test('the common options of each program exist, and are at most fifteen', () => {
  const flags = describeConfig(FEATURE_OPTIONS).map(({ flag }) => flag);
  for (const common of Object.values(COMMON_FLAGS)) {
    expect(flags).toEqual(expect.arrayContaining([...common]));
    expect(common.length).toBeLessThanOrEqual(15);
  }
  expect(configHelp(FEATURE_OPTIONS, 'consensus', 'kvstore', ['--help'])).not.toContain(
    '--cors-origins',
  );
});

test('no line of the common options is wider than 120 columns', () => {
  const lines = configHelp(FEATURE_OPTIONS, 'start', 'kvstore', ['--help']).split('\n');
  expect(lines.filter(({ length }) => length > 120)).toEqual([]);
});

test('--help all names every flag, its variable and its default', () => {
  const help = configHelp(FEATURE_OPTIONS, 'start', 'kvstore', ['--help', 'all']);
  for (const option of describeConfig(FEATURE_OPTIONS)) {
    expect(help).toContain(option.flag);
    expect(help).toContain(option.variable);
    if (option.default !== undefined) expect(help).toContain(`(default ${option.default})`);
  }
});

test('a secret has no flag that takes its value', () => {
  const secret = describeConfig(FEATURE_OPTIONS).find((option) => option.key === 'cluster_secret');
  expect(secret?.flag).toBe('--cluster-secret-file');
});
