import { Invalid } from '@kvstore/options';
import { COMMON_FLAGS } from './common-flags.ts';
import { configHelp } from './config-help.ts';
import { configTable, describeConfig } from './config-table.ts';

test('every default is a value that its own option accepts', () => {
  for (const option of Object.values(configTable)) {
    if (option.default === undefined) continue;
    expect(option.type.read(option.default)).not.toBeInstanceOf(Invalid);
  }
});

test('no two options share a flag, a variable or a path', () => {
  const described = describeConfig();
  for (const name of ['flag', 'variable', 'yamlPath'] as const) {
    expect(new Set(described.map((option) => option[name])).size).toBe(described.length);
  }
});

const flagsIn = (...argv: string[]): readonly string[] =>
  configHelp('start', 'kvstore', argv).match(/(?<=^ {2})--\S+/gm) ?? [];

test('each option is in exactly one topic', () => {
  const flags = describeConfig().map(({ flag }) => flag);
  expect(flagsIn('--help', 'all').toSorted()).toEqual(flags.toSorted());
});

test('help shows the common options, those of a topic, or that there is no such topic', () => {
  expect(flagsIn('--help', '--http-port', '0')).toHaveLength(15);
  expect(flagsIn('-h', 'sinks')).toEqual(['--sink-destinations']);
  expect(configHelp('start', 'kvstore', ['--help', 'ssl'])).toMatch(/no topic "ssl"[^]*^ {2}tls /m);
});

test('the common options of each program exist, and are at most fifteen', () => {
  const flags = describeConfig().map(({ flag }) => flag);
  for (const common of Object.values(COMMON_FLAGS)) {
    expect(flags).toEqual(expect.arrayContaining([...common]));
    expect(common.length).toBeLessThanOrEqual(15);
  }
  expect(configHelp('consensus', 'kvstore', ['--help'])).not.toContain('--cors-origins');
});

test('no line of the common options is wider than 120 columns', () => {
  const lines = configHelp('start', 'kvstore', ['--help']).split('\n');
  expect(lines.filter(({ length }) => length > 120)).toEqual([]);
});

test('--help all names every flag, its variable and its default', () => {
  const help = configHelp('start', 'kvstore', ['--help', 'all']);
  for (const option of describeConfig()) {
    expect(help).toContain(option.flag);
    expect(help).toContain(option.variable);
    if (option.default !== undefined) expect(help).toContain(`(default ${option.default})`);
  }
});

test('a secret has no flag that takes its value', () => {
  const secret = describeConfig().find((option) => option.key === 'cluster_secret');
  expect(secret?.flag).toBe('--cluster-secret-file');
});
