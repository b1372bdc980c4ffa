/** system: the calls that only Linux has. Free ports are in `@kvstore/system/ports`. */
export { containerMemoryBytes, descriptorPath, isLinux, listProc, readProc } from './linux.ts';
