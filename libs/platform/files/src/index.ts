/**
 * files: atomic replacement of small files. `replaceFile` takes a path. `AtomicFile` uses the `Disk`
 * port, syncs the directory, and can reserve space for a full disk. This lib knows no file format.
 */
export { AtomicFile } from './atomic-file.ts';
export { replaceFile, replaceFileSync } from './replace-file.ts';
