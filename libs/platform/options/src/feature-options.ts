/**
 * The types with which features declare their configuration options. Each app passes these
 * declarations to the `config` library.
 */
import type { OptionRow } from './option-row.ts';

/** Option declarations ("rows"), by the name of their field in the configuration. */
export type OptionRows = Readonly<Record<string, OptionRow<unknown>>>;

type ValueOf<Row> = Row extends OptionRow<infer T> ? T : never;

/** The validated values of `Rows`. Options without a default are undefined when unset. */
export type OptionValues<Rows> = {
  readonly [Field in keyof Rows]: Rows[Field] extends { readonly default: string }
    ? ValueOf<Rows[Field]>
    : ValueOf<Rows[Field]> | undefined;
};

export interface OptionTopic {
  /** The topic's name in `--help NAME`. */
  readonly name: string;
  readonly title: string;
  readonly rows: OptionRows;
}

/** `Values` has a field for each row of `topics` and `portRows`. */
export interface FeatureOptions<Values = unknown> {
  /** The topics, in the order in which `--help` and the reference show them. */
  readonly topics: readonly OptionTopic[];
  /** The options of ports that features listen on. They belong to the topic `network`. */
  readonly portRows: OptionRows;
  readonly dependencies: readonly SectionDependency<Values>[];
  /** Whether a feature is configured to send HTTP requests. */
  sendsHttp(config: Values): boolean;
}

/**
 * States that a group of flags is valid only together with another flag. For example, the flags of
 * the `section` 'failover' require the flag that `needs` names, `--failover-witness`.
 */
interface SectionDependency<Values> {
  readonly section: string;
  readonly needs: string;
  isMet(config: Values): boolean;
}
