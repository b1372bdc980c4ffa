import { Invalid } from '@kvstore/options';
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
  configHelp('kvstore', argv).match(/(?<=^ {2})--\S+/gm) ?? [];

test('each option is in exactly one topic', () => {
  const flags = describeConfig().map(({ flag }) => flag);
  expect(flagsIn('--help', 'all').toSorted()).toEqual(flags.toSorted());
});

test('help shows the common options, those of a topic, or that there is no such topic', () => {
  expect(flagsIn('--help', '--http-port', '0')).toHaveLength(15);
  expect(flagsIn('-h', 'sinks')).toEqual(['--sink-destinations']);
  expect(configHelp('kvstore', ['--help', 'ssl'])).toMatch(/no topic "ssl"[^]*^ {2}tls /m);
});

test('--help all names every flag, its variable and its default', () => {
  const help = configHelp('kvstore', ['--help', 'all']);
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
