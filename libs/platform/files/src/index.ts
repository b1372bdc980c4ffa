/**
 * files: atomic replacement of small files. `replaceFile` takes a path. `AtomicFile` uses the
 * `Disk` port, syncs the directory, and can preallocate space in case the disk fills up. This lib
 * knows no file format.
 */
export { AtomicFile } from './atomic-file.ts';
export { replaceFile, replaceFileSync } from './replace-file.ts';
