/** Injection tokens of the storage service. */

/** The node's `Replica`, created and not yet started. */
export const REPLICA = Symbol('Replica');
/** The identity of this process: its `Self`. */
export const STORAGE_SELF = Symbol('StorageSelf');
/** A function that returns the current `StorageMemory`. */
export const MEMORY_STATUS = Symbol('MemoryStatus');
/** A function that returns the current `ProcessWarning`s. */
export const WARNINGS = Symbol('Warnings');
/** A function that returns the present `DiskFault`, if any. */
export const DISK_FAULT = Symbol('DiskFault');
