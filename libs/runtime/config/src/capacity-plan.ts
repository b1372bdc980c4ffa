/**
 * Parses `capacity_planning.metrics`, the settings for projecting when storage or the request rate
 * will reach its limit. The option is a list with at most one item for each of the two, such as:
 *
 *   - name: storage_growth
 *     growth_rate: 10GB/month
 *     threshold_warning: 80%
 */
import { mappingList, Invalid, type OptionType, optionType, parseByteSize } from '@kvstore/options';

export interface GrowthPlan {
  /**
   * The usage that the configuration states, in bytes or requests per second. The projection starts
   * from this value or from the measured usage, whichever is higher.
   */
  readonly current: number;
  /**
   * The growth to assume until measurements exist: bytes per month for storage, or a fraction per
   * quarter for requests.
   */
  readonly growth: number | undefined;
  /** Months or quarters that are projected. */
  readonly periods: number;
  /** The thresholds are fractions of the limit. */
  readonly warning: number;
  readonly critical: number;
}

export interface CapacityPlan {
  readonly storage: GrowthPlan;
  readonly requests: GrowthPlan;
}

const NUMBER = String.raw`(\d{1,9}(?:\.\d{1,3})?)`;

function fieldType(
  example: string,
  parse: (text: string) => number | undefined,
): OptionType<number> {
  return optionType('', `something like "${example}"`, parse);
}

/** Parses a number followed by a suffix, such as `80%`. Returns undefined if the text has another form. */
function parseNumberWithSuffix(text: string, suffixPattern: string): number | undefined {
  const number = new RegExp(`^${NUMBER} ?${suffixPattern}$`, 'i').exec(text)?.[1];
  return number === undefined ? undefined : Number(number);
}

function scaled(number: number | undefined, factor: number): number | undefined {
  return number === undefined ? undefined : number * factor;
}

const threshold = fieldType('80%', (text) => {
  const percent = parseNumberWithSuffix(text, '%(?: of capacity)?');
  return percent !== undefined && percent > 0 && percent <= 100 ? percent / 100 : undefined;
});
const periods = fieldType('12', (text) => (/^[1-9]\d?$/.test(text) ? Number(text) : undefined));

/** For each property of `GrowthPlan`: its name in the configuration, and its type. */
type Fields = Readonly<Record<keyof GrowthPlan, readonly [string, OptionType<number>]>>;

interface Metric {
  readonly planKey: keyof CapacityPlan;
  readonly fields: Fields;
}

const THRESHOLDS = {
  warning: ['threshold_warning', threshold],
  critical: ['threshold_critical', threshold],
} as const;

const monthlyBytes = fieldType('10GB/month', (text) =>
  text.endsWith('/month') ? parseByteSize(text.slice(0, -'/month'.length)) : undefined,
);
const rate = fieldType(
  '10K QPS',
  (text) =>
    parseNumberWithSuffix(text, '(?:QPS)?') ??
    scaled(parseNumberWithSuffix(text, 'K ?(?:QPS)?'), 1_000),
);
const quarterlyShare = fieldType('15%/quarter', (text) =>
  scaled(parseNumberWithSuffix(text, '%/quarter'), 0.01),
);

const METRICS = new Map<unknown, Metric>([
  [
    'storage_growth',
    {
      planKey: 'storage',
      fields: {
        current: ['current', fieldType('500GB', parseByteSize)],
        growth: ['growth_rate', monthlyBytes],
        periods: ['projection_months', periods],
        ...THRESHOLDS,
      },
    },
  ],
  [
    'request_rate_growth',
    {
      planKey: 'requests',
      fields: {
        current: ['current', rate],
        growth: ['growth_rate', quarterlyShare],
        periods: ['projection_quarters', periods],
        ...THRESHOLDS,
      },
    },
  ],
]);

const DEFAULTS: CapacityPlan = {
  storage: { current: 0, growth: undefined, periods: 12, warning: 0.8, critical: 0.9 },
  requests: { current: 0, growth: undefined, periods: 4, warning: 0.7, critical: 0.85 },
};

export const capacityPlan: OptionType<CapacityPlan> = {
  label: 'list',
  read(given) {
    const items = mappingList.read(given);
    if (items instanceof Invalid) return items;
    const plans: Partial<Record<keyof CapacityPlan, GrowthPlan>> = {};
    for (const { name, ...values } of items) {
      const metric = METRICS.get(name);
      if (metric === undefined) {
        return new Invalid('name: expected storage_growth or request_rate_growth');
      }
      const plan = readGrowthPlan(metric, values);
      if (plan instanceof Invalid) return plan;
      if (metric.planKey in plans) return new Invalid(`${String(name)} is listed twice`);
      if (plan.warning > plan.critical) {
        return new Invalid(`threshold_warning of ${String(name)} is above its threshold_critical`);
      }
      plans[metric.planKey] = plan;
    }
    return { ...DEFAULTS, ...plans };
  },
};

/** Starts from the metric's defaults, and overrides one property for each configured field in `values`. */
function readGrowthPlan({ planKey, fields }: Metric, values: object): GrowthPlan | Invalid {
  let plan = DEFAULTS[planKey];
  for (const [configName, given] of Object.entries(values)) {
    const found = Object.entries(fields).find(([, [name]]) => name === configName);
    if (found === undefined) return new Invalid(`Unrecognized key: "${configName}"`);
    const [property, [, type]] = found;
    const value = type.read(given);
    if (value instanceof Invalid) return new Invalid(`${configName}: ${value.reason}`);
    plan = { ...plan, [property]: value };
  }
  return plan;
}
