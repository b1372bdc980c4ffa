/** Master keys in a key service. Their code is loaded only when one is used. */
import type { KmsSettings } from './kms-master-key.ts';
import type { MasterKey } from './master-key.ts';
import type { VaultSettings } from './vault-client.ts';

export async function vaultMasterKey(settings: VaultSettings, key: string): Promise<MasterKey> {
  const { VaultMasterKey } = await import('./vault-master-key.ts');
  return new VaultMasterKey(settings, key);
}

export async function kmsMasterKey(settings: KmsSettings, key: string): Promise<MasterKey> {
  const { KmsMasterKey } = await import('./kms-master-key.ts');
  return new KmsMasterKey(settings, key);
}
