/**
 * The `OTEL_*` variables of a process, and the warnings about those that have no effect.
 *
 * An unusable variable is never an error: platforms set the variables for every program, so they
 * must not keep a store from starting. No warning prints a value, which may be a credential.
 */
import { Invalid, type OptionType } from '@kvstore/options';

export interface Variable {
  readonly name: string;
  readonly value: string;
}

export interface OtelWarning {
  readonly message: string;
  readonly cause: string;
  readonly remedy: string;
}

export class OtelVariables {
  readonly warnings: OtelWarning[] = [];
  readonly #unread = new Map<string, Variable>();

  /** An empty variable counts as unset. */
  constructor(env: Readonly<Record<string, string | undefined>>) {
    for (const name of Object.keys(env).filter((each) => each.startsWith('OTEL_'))) {
      const value = env[name]?.trim() ?? '';
      if (value !== '') this.#unread.set(name, { name, value });
    }
  }

  peek(name: string): string | undefined {
    return this.#unread.get(name)?.value;
  }

  hasOtlp(setting: string): boolean {
    return otlpVariableNames(setting).some((name) => this.#unread.has(name));
  }

  /**
   * Returns the variable and removes it, so that `takeRest` finds only the variables that nothing
   * has used.
   */
  take(name: string): Variable | undefined {
    const variable = this.#unread.get(name);
    this.#unread.delete(name);
    return variable;
  }

  /** Takes a setting of the OTLP exporter. The variable for traces overrides the one for all signals. */
  takeOtlp(setting: string): Variable | undefined {
    const [general, forTraces] = otlpVariableNames(setting).map((name) => this.take(name));
    return forTraces ?? general;
  }

  takeRest(): readonly Variable[] {
    return [...this.#unread.keys()].flatMap((name) => this.take(name) ?? []);
  }

  /** Returns undefined if the variable is unset or invalid. An invalid value also adds a warning. */
  parse<Value>(variable: Variable | undefined, type: OptionType<Value>): Value | undefined {
    if (variable === undefined) return undefined;
    const value = type.read(variable.value);
    if (!(value instanceof Invalid)) return value;
    this.warnIgnored([variable], value.reason, 'correct the value');
    return undefined;
  }

  /** Adds one warning for those of `variables` that are set. */
  warnIgnored(variables: readonly (Variable | undefined)[], cause: string, remedy: string): void {
    const names = variables.flatMap((variable) => variable?.name ?? []);
    if (names.length === 0) return;
    const message = `${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} no effect`;
    this.warnings.push({ message, cause, remedy });
  }
}

export function otlpVariableNames(setting: string): readonly [general: string, forTraces: string] {
  return [`OTEL_EXPORTER_OTLP_${setting}`, `OTEL_EXPORTER_OTLP_TRACES_${setting}`];
}

/** OpenTelemetry treats enum values as case-insensitive. */
export function caseInsensitive<Value>({ label, read }: OptionType<Value>): OptionType<Value> {
  return { label, read: (given) => read(String(given).toLowerCase()) };
}
