/** The topics by which `--help` and the reference group the options. Each option is in exactly one. */
import type { FeatureOptions } from '@kvstore/options';
import { describeOption, type OptionDescription, optionTopics } from './config-table.ts';

export interface ConfigTopic {
  /** The topic's name in `--help NAME`. */
  readonly name: string;
  readonly title: string;
  readonly options: readonly OptionDescription[];
}

export function configTopics(features: FeatureOptions): readonly ConfigTopic[] {
  return optionTopics(features).map(({ name, title, rows }) => ({
    name,
    title,
    options: Object.values(rows).map(describeOption),
  }));
}
