/** Injection tokens of the storage service. */

/** The node's `Replica`, created and not yet started. */
export const REPLICA = Symbol('Replica');
/** The `SealedData` of the replica's store. */
export const SEALED_STORE = Symbol('SealedStore');
/** The identity of this process: its `Self`. */
export const STORAGE_SELF = Symbol('StorageSelf');
