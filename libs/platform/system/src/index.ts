/** system: the calls that only Linux has. Free ports are in `@kvstore/system/ports`. */
export { descriptorBudget, descriptorOf, openFilesMax } from './descriptors.ts';
export {
  availableCores,
  containerMemoryBytes,
  descriptorPath,
  isLinux,
  listProc,
  readProc,
  residentBytes,
} from './linux.ts';
