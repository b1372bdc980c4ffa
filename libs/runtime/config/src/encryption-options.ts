/** Whether the configuration asks for encryption at rest. */
import { type Config, type ConfigField, CORE_OPTIONS } from './config-table.ts';

/**
 * True if any encryption option without a default is set. An incomplete set of options counts too,
 * and is refused later when the keyring is created.
 */
export function hasEncryption(config: Config): boolean {
  return Object.entries(CORE_OPTIONS).some(
    ([field, option]) =>
      option.key.startsWith('encryption_') &&
      option.default === undefined &&
      config[field as ConfigField] !== undefined,
  );
}
