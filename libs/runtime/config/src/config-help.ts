/** The text of `--help`: the common options, those of one topic, or all. */
import type { FeatureOptions } from '@kvstore/options';
import { COMMON_FLAGS, type ServiceProgram } from './common-flags.ts';
import { describeConfig, type OptionDescription } from './config-table.ts';
import { type ConfigTopic, configTopics } from './config-topics.ts';
import { wrapText } from './wrap-text.ts';

const PREAMBLE = `Options: flags > environment > kvstore.yaml (or --config FILE, KVSTORE_CONFIG) > defaults.
kvstore.yaml is looked for in the working directory, then in /etc/kvstore.
A secret is given as a file: --cluster-secret-file, KVSTORE_CLUSTER_SECRET_FILE, or the variable itself.`;

const ALL = 'all';
const TOPIC_WIDTH = 12;

/** `command`: how the user starts the program. The word after `--help` in `argv` names the topic. */
export function configHelp(
  features: FeatureOptions,
  program: ServiceProgram,
  command: string,
  argv: readonly string[],
): string {
  const topics = configTopics(features);
  const wanted = topicIn(argv);
  const shown = topics.filter(({ name }) => wanted === name || wanted === ALL);
  const sections = [`Usage: ${command} [options]`, PREAMBLE];
  if (shown.length > 0) {
    sections.push(...shown.map(({ title, options }) => optionList(title, options)));
  } else if (wanted === undefined) {
    sections.push(
      optionList('Common options', commonOptions(program, features)),
      topicList(topics),
    );
  } else {
    sections.push(`There is no topic ${JSON.stringify(wanted)}.`, topicList(topics));
  }
  return `${sections.join('\n\n')}\n`;
}

function topicIn(argv: readonly string[]): string | undefined {
  const next = argv[argv.findIndex((word) => word === '--help' || word === '-h') + 1];
  return next?.startsWith('-') ? undefined : next;
}

function commonOptions(
  program: ServiceProgram,
  features: FeatureOptions,
): readonly OptionDescription[] {
  const all = describeConfig(features);
  return COMMON_FLAGS[program].flatMap((common) => all.filter(({ flag }) => flag === common));
}

function optionList(title: string, options: readonly OptionDescription[]): string {
  const lines = options.map((option) => {
    const usage = `${option.flag} <${option.type}>`;
    const fallback = option.default === undefined ? '' : ` (default ${option.default})`;
    const doc = wrapText(option.doc).join('\n      ');
    return `  ${usage.padEnd(50)} ${option.variable}\n      ${doc}${fallback}`;
  });
  return [title, ...lines].join('\n');
}

function topicList(topics: readonly ConfigTopic[]): string {
  const lines = topics.map(({ name, title }) => `  ${name.padEnd(TOPIC_WIDTH)}${title}`);
  return [
    `--version prints the version. --help ${ALL} lists every option, and --help TOPIC lists the options of one topic:`,
    ...lines,
  ].join('\n');
}
