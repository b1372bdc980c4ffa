/** Whether the configuration asks for encryption at rest. */
import { type Config, type ConfigField, configTable } from './config-table.ts';

/** Also true for incomplete options, which are refused later when the keyring is created. */
export function hasEncryption(config: Config): boolean {
  return Object.entries(configTable).some(
    ([field, option]) =>
      option.key.startsWith('encryption_') &&
      option.default === undefined &&
      config[field as ConfigField] !== undefined,
  );
}
