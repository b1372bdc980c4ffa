/** system: the calls that only Linux has. */
export { containerMemoryBytes, descriptorPath, isLinux, listProc, readProc } from './linux.ts';
