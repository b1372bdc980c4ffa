/** The topics by which `--help` and the reference group the options. Each option is in exactly one. */
import { describeOption, type OptionDescription, TOPICS } from './config-table.ts';

export interface ConfigTopic {
  /** The topic's name in `--help NAME`. */
  readonly name: string;
  readonly title: string;
  readonly options: readonly OptionDescription[];
}

export function configTopics(): readonly ConfigTopic[] {
  return TOPICS.map(({ name, title, rows }) => ({
    name,
    title,
    options: Object.values(rows).map(describeOption),
  }));
}
