/**
 * files: atomic replacement of small files. `replaceFile` takes a path. `AtomicFile` uses the
 * `Disk` port, syncs the directory, and can preallocate space in case the disk fills up. `keepOutOfGit`
 * gives a folder a `.gitignore`.
 */
export { AtomicFile } from './atomic-file.ts';
export { pathsWithPrefix } from './folder-listing.ts';
export { GIT_IGNORE, keepOutOfGit, writeGitIgnore } from './git-ignore.ts';
export { replaceFile, replaceFileSync } from './replace-file.ts';
